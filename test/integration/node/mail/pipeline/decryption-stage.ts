/**
 * Decrypts incoming mail for one user without a running gateway. Her keys are created once, and the real OpenSSL and
 * GnuPG play the external users.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseFrom } from '#domain/formats/address/address-list.ts';
import { getFileName } from '#domain/formats/mime/attachment.ts';
import { decodeCharset } from '#domain/formats/mime/charset.ts';
import { firstValue } from '#domain/formats/mime/header.ts';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { decodeSubject } from '#domain/formats/mime/subject.ts';
import { concatChunks } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { parseMime, walkEntities } from '#domain/formats/mime/tree.ts';
import type { Language } from '#domain/kernel/language.ts';
import { applyEdits } from '#domain/mail/headers/rewrite.ts';
import type { ClassifiedMail, MessageVersion } from '#domain/mail/stages.ts';
import { composeSubject } from '#domain/mail/status/compose-subject.ts';
import { buildStatusEdits, chooseSubjectTag } from '#domain/mail/status/status.ts';
import { describeKey } from '#node/formats/crypto/openpgp/public-key.ts';
import type { VerificationKey } from '#node/formats/crypto/openpgp/verify.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { certificateAddresses } from '#node/formats/crypto/x509/mail-usage.ts';
import { loadDemoPartner } from '#node/mail/demo/demo-partner.ts';
import { createPartnerPort } from '#node/mail/demo/partner-port.ts';
import type { ReceivedOpenPgpKey } from '#node/mail/pipeline/contracts/discovered-keys.ts';
import type { FactsResponse } from '#node/mail/pipeline/contracts/facts.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import { decryptMessage } from '#node/mail/pipeline/decrypt/decrypt.ts';
import type { CertificateValidator, SignerQuery } from '#node/pki/validation/port.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { Gnupg } from '#test/support/node/formats/crypto/openpgp/gnupg.ts';

const alice = 'alice@example.org';
export const bob = 'bob@partner.example';
/** A colleague of Bob's who also has keys. */
export const dora = 'dora@partner.example';

export interface MessageSummary {
  readonly version: MessageVersion;
  /** Each leaf part, decoded: what the recipient's mail client shows or saves. */
  readonly parts: readonly { readonly type: string; readonly name: string; readonly text: string }[];
  /** The decoded bytes of each part that has a file name. */
  readonly files: Readonly<Record<string, Buffer>>;
  /** The whole message. */
  readonly text: string;
  readonly report: string;
  /** The machine-readable status, or `''` if there is none. */
  readonly status: string;
  readonly statusLine: string;
  /** With the tag that the "only problems" rule adds. */
  readonly subject: string;
}

export interface DecryptionStage {
  /** Takes the whole message; line endings may be LF. */
  read(message: string | Buffer, language?: Language): Promise<MessageSummary>;
  /** The same for a message that arrived as BINARYMIME: its bytes are taken as they are. */
  readBinary(message: Buffer): Promise<MessageSummary>;
  /** Runs `openssl cms …` as an external user. */
  cmsSign(entity: string | Buffer, args?: readonly string[], by?: string): Buffer;
  /** A detached signature by Bob, with a new certificate that has this extension. */
  cmsSignAs(names: string, entity: string): Buffer;
  cmsEncrypt(entity: string | Buffer, args?: readonly string[]): Buffer;
  gpg(args: readonly string[], input?: string | Buffer): Buffer;
  /** OpenPGP keys that the gateway knows and an operator trusts. */
  readonly openPgpKeys: Map<string, Buffer>;
  /** Overrides that trust for an address's key. */
  readonly trustOverrides: Map<string, Pick<VerificationKey, 'trusted' | 'blocked'>>;
  /** Keys that arrived with messages and would have been stored. */
  readonly sentKeys: ReceivedOpenPgpKey[];
  remove(): void;
}

/** `validator` validates certificates; by default all are valid. */
export async function decryptionStage(
  validator?: CertificateValidator['validateSigner'],
): Promise<DecryptionStage> {
  const root = mkdtempSync(join(tmpdir(), 'sealgate-opening-'));
  const layout = dataLayout(root);
  const keys = await loadDemoPartner(layout, Date.now());
  const partners = new Map<string, OpensslPartner>(
    [bob, dora].map((address) => [address, opensslPartner(address)]),
  );
  const partner = (address: string): OpensslPartner => partners.get(address) ?? assert.fail(address);
  const der = Buffer.from(keys.smime.certificate.der).toString('base64');
  partner(bob).file(
    'alice.pem',
    `-----BEGIN CERTIFICATE-----\n${der.replace(/.{64}/g, '$&\n')}\n-----END CERTIFICATE-----\n`,
  );
  const gnupg = new Gnupg('gpg');
  gnupg.mustRun(['--import'], keys.openPgp.publicKey);
  const openPgpKeys = new Map<string, Buffer>();
  for (const address of [bob, dora]) {
    openPgpKeys.set(address, gnupg.makeKey(address, ['Key-Type: EDDSA', 'Key-Curve: ed25519']));
  }
  const sentKeys: ReceivedOpenPgpKey[] = [];
  const trustOverrides: DecryptionStage['trustOverrides'] = new Map();
  const aliceKey = keys.openPgp.key.getFingerprint();
  const recipient = {
    address: alice,
    isInternal: true,
    language: 'en',
    decryptCertificates: [
      { keyId: 'smime', certificate: keys.smime.certificate.der, chain: [], encryptionCertificate: null },
    ],
    decryptOpenPgp: [{ keyId: 'openpgp', publicKey: keys.openPgp.publicKey, fingerprint: aliceKey }],
  };

  async function callMain(method: string, params: unknown): Promise<unknown> {
    if (method === 'openPgpSigners') {
      const { addresses } = params as { addresses: string[] };
      const found = addresses.flatMap((address) => openPgpKeys.get(address) ?? []);
      const keys = found.map(async (publicKey) => {
        const { fingerprint } = await describeKey(publicKey, Date.now());
        return { publicKey, fingerprint, trusted: true, ...trustOverrides.get(addresses[0] ?? '') };
      });
      return { keys: await Promise.all(keys) };
    }
    if (method === 'recordReceivedKey') sentKeys.push(params as ReceivedOpenPgpKey);
    if (method !== 'signer') return null;
    if (validator) return validator(params as SignerQuery);
    const leaf = readCertificate((params as SignerQuery).certificate);
    const identity = { name: 'CN=Partner', addresses: certificateAddresses(leaf), fingerprint: leaf.sha256 };
    return { problem: null, identity: { ...identity, issuer: null, claimedAtMs: null } };
  }
  const ports = {
    settings: { layout, upstreamGatewayListeners: [] },
    callMain,
    keys: createPartnerPort(keys),
  } as unknown as PipelinePorts;

  async function read(bytes: Buffer, body: string, language: Language): Promise<MessageSummary> {
    const octets = toOctets(bytes);
    const parsed = parseMime(octets);
    assert.ok(parsed.kind === 'continue');
    const from = parseFrom(parsed.value.header.fields);
    const message = {
      octets,
      entity: parsed.value,
      header: { session: { receivedAtMs: Date.now() }, envelope: { body } },
      facts: { zone: 'outside' },
      from: from.ok ? from.address.text : null,
    } as unknown as ClassifiedMail;
    const facts = { recipients: [recipient], validationRevision: null } as unknown as FactsResponse;
    const version = (await decryptMessage(message, facts, () => ({}), ports)).versions.get(alice);
    assert.ok(version);
    return summariseVersion(version, language);
  }

  return {
    read(message, language = 'en') {
      const text = Buffer.from(message).toString('latin1');
      return read(Buffer.from(text.replace(/\r?\n/g, '\r\n'), 'latin1'), '8BITMIME', language);
    },
    readBinary: (message) => read(message, 'BINARYMIME', 'en'),
    cmsSign: (entity, args = ['-nodetach'], by = bob) =>
      partner(by).run(
        ['cms', '-sign', '-binary', '-outform', 'DER', '-signer', 'cert.pem', '-inkey', 'key.pem', ...args],
        entity,
      ),
    cmsSignAs(names, entity) {
      const { run, folder } = partner(bob);
      const config = readFileSync(join(folder, 'config'), 'utf8').replace(/subjectAltName=.*/, names);
      partner(bob).file('names', config);
      run(['req', '-x509', '-key', 'key.pem', '-out', 'names.pem', '-days', '30', '-config', 'names']);
      const signer = ['-signer', 'names.pem', '-inkey', 'key.pem'];
      return run(['cms', '-sign', '-binary', '-outform', 'DER', ...signer], entity);
    },
    cmsEncrypt: (entity, args = ['-aes256']) =>
      partner(bob).run(['cms', '-encrypt', '-binary', '-outform', 'DER', ...args, 'alice.pem'], entity),
    gpg: (args, input) => gnupg.mustRun(['-r', aliceKey, ...args], input),
    openPgpKeys,
    trustOverrides,
    sentKeys,
    remove() {
      for (const partner of partners.values()) partner.remove();
      gnupg.close();
      rmSync(root, { recursive: true, force: true });
    },
  };
}

async function summariseVersion(version: MessageVersion, language: Language): Promise<MessageSummary> {
  const { octets, entity, verdict } = version;
  const parts = [...walkEntities(entity)]
    .filter((part) => part.children.length === 0)
    .map((part) => {
      const bytes = concatChunks(decodedBody(octets, part));
      const charset = part.contentType.parameters.get('charset') ?? 'utf-8';
      const text = decodeCharset(charset, bytes) ?? Buffer.from(bytes).toString('latin1');
      return { type: part.contentType.value, name: getFileName(part), text };
    });
  const mac = async (): Promise<Uint8Array> => Buffer.from('mac');
  const statusEdits = await buildStatusEdits({
    entity,
    verdict,
    conversions: version,
    spoolId: 'x',
    language,
    mac,
  });
  const statusTag = chooseSubjectTag(verdict, language, 'problems');
  const edits = [
    ...statusEdits,
    ...composeSubject(entity.header, { markers: version.subjectMarkers, statusTag }),
  ];
  const edited = parseMime(toOctets(concatChunks(applyEdits(octets, entity.header, edits))));
  assert.ok(edited.kind === 'continue');
  const fields = edited.value.header;
  return {
    version,
    parts,
    files: filesIn(version),
    text: parts.map((part) => part.text).join('\n'),
    report: firstValue(fields, 'x-sealgate-report') ?? '',
    statusLine: firstValue(fields, 'x-sealgate-status') ?? '',
    status: /status=([a-z-]+)/.exec(firstValue(fields, 'x-sealgate-status') ?? '')?.[1] ?? '',
    subject: decodeSubject(fields),
  };
}

function filesIn({ octets, entity }: Pick<MessageVersion, 'octets' | 'entity'>): Record<string, Buffer> {
  const named = [...walkEntities(entity)].filter(
    (part) => part.children.length === 0 && getFileName(part) !== '',
  );
  return Object.fromEntries(
    named.map((part) => [getFileName(part), Buffer.from(concatChunks(decodedBody(octets, part)))]),
  );
}

const base64 = (der: Buffer): string => der.toString('base64').replace(/.{76}/g, '$&\r\n');

/** Puts message header fields in front of an entity. */
export const buildMessage = (entity: string, fields = `From: Bob <${bob}>`): string =>
  `${fields}\r\nTo: ${alice}\r\nSubject: plans\r\nMessage-ID: <1@partner.example>\r\nMIME-Version: 1.0\r\n${entity}`;

export const pkcs7 = (der: Buffer, type = 'application/pkcs7-mime; name=smime.p7m'): string =>
  `Content-Type: ${type}\r\nContent-Transfer-Encoding: base64\r\n\r\n${base64(der)}\r\n`;

export const multipart = (type: string, ...parts: readonly string[]): string => {
  const boundary = `b${parts.join('').length}`;
  const body = parts.map((part) => `--${boundary}\r\n${part}\r\n`).join('');
  return `Content-Type: ${type}; boundary=${boundary}\r\n\r\n${body}--${boundary}--\r\n`;
};

/** Clear-signed; the protocol parameter may be left out. */
export const clearSigned = (
  part: string,
  signature: Buffer,
  protocol = 'application/pkcs7-signature',
): string =>
  multipart(
    protocol === '' ? 'multipart/signed' : `multipart/signed; protocol="${protocol}"`,
    part,
    `Content-Type: application/pkcs7-signature; name=smime.p7s\r\nContent-Transfer-Encoding: base64\r\n\r\n${base64(signature)}`,
  );

export const pgpEncrypted = (armour: Buffer): string =>
  multipart(
    'multipart/encrypted; protocol="application/pgp-encrypted"',
    'Content-Type: application/pgp-encrypted\r\n\r\nVersion: 1',
    `Content-Type: application/octet-stream\r\n\r\n${armour.toString('latin1').replace(/\r?\n/g, '\r\n')}`,
  );
