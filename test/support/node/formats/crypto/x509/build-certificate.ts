/** Builds valid and invalid certificates and CRLs of any shape for tests, and gets OpenSSL's verdict on them. */
import { execFileSync, spawnSync } from 'node:child_process';
import { createPublicKey, generateKeyPairSync, type KeyObject, randomBytes, sign } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  bitString,
  boolean,
  type DerNode,
  encodeDer,
  explicit,
  ia5String,
  implicit,
  integer,
  namedBits,
  octetString,
  oid,
  sequence,
  time,
  utf8String,
} from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import type { SignatureScheme, Signer } from '#node/formats/crypto/key-operations/port.ts';
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { writeName } from '#node/formats/crypto/x509/distinguished-name.ts';
import { KEY_USAGE, type KeyUsageBit } from '#node/formats/crypto/x509/extensions.ts';
import { writeSignatureAlgorithm } from '#node/formats/crypto/x509/signature-algorithm.ts';

export const NOW = Date.UTC(2030, 0, 15);
export const DAY = 86_400_000;

export interface TestCertificate {
  readonly certificate: X509Certificate;
  readonly key: KeyObject;
}

export interface CertificateShape {
  readonly name?: string;
  readonly email?: string;
  readonly issuer?: TestCertificate;
  readonly key?: KeyObject;
  readonly notBefore?: number;
  readonly notAfter?: number;
  readonly ca?: boolean | 'absent';
  readonly pathLength?: number;
  readonly usage?: readonly KeyUsageBit[];
  readonly extendedUsage?: readonly string[];
  readonly mail?: readonly string[];
  readonly more?: readonly DerNode[];
  readonly keyIds?: boolean;
  readonly scheme?: SignatureScheme;
  /** Bytes that replace the signature. */
  readonly signature?: Uint8Array;
}

const newKey = (): KeyObject => generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey;

/** SubjectPublicKeyInfo, DER. */
export const publicDer = (key: KeyObject): Buffer =>
  createPublicKey(key).export({ format: 'der', type: 'spki' });

export const extension = (type: string, value: DerNode, critical = false): DerNode =>
  critical
    ? sequence(oid(type), boolean(true), octetString(encodeDer(value)))
    : sequence(oid(type), octetString(encodeDer(value)));

export const rfc822 = (text: string): DerNode => implicit(1, ia5String(text));
export const smtpUtf8 = (text: string): DerNode =>
  implicit(0, sequence(oid(OID.smtpUtf8Mailbox), explicit(0, utf8String(text))));

/** `minimum` is encoded explicitly, although it is always 0. */
export const constraints = (
  permitted: readonly DerNode[],
  excluded: readonly DerNode[] = [],
  minimum?: number,
): DerNode => {
  const distance = minimum === undefined ? [] : [implicit(0, integer(minimum))];
  const trees = (names: readonly DerNode[]): DerNode =>
    sequence(...names.map((name) => sequence(name, ...distance)));
  const fields = [
    ...(permitted.length ? [implicit(0, trees(permitted))] : []),
    ...(excluded.length ? [implicit(1, trees(excluded))] : []),
  ];
  return extension(OID.nameConstraints, sequence(...fields), true);
};

export function makeCertificate(shape: CertificateShape): TestCertificate {
  const key = shape.key ?? newKey();
  const signer = shape.issuer?.key ?? key;
  const name = writeName([
    { oid: OID.commonName, value: shape.name ?? 'Someone' },
    ...(shape.email ? [{ oid: OID.emailAddress, value: shape.email }] : []),
  ]);
  const scheme = shape.scheme ?? { scheme: 'ecdsa', hash: 'sha256' };
  const tbs = encodeDer(
    sequence(
      explicit(0, integer(2)),
      integer(Buffer.concat([Buffer.from([0x41]), randomBytes(9)])),
      writeSignatureAlgorithm(scheme),
      shape.issuer ? shape.issuer.certificate.subject.der : name,
      sequence(time(shape.notBefore ?? NOW - 10 * DAY), time(shape.notAfter ?? NOW + 10 * DAY)),
      name,
      publicDer(key),
      explicit(3, sequence(...buildExtensions(shape, key, signer))),
    ),
  );
  const hash = 'hash' in scheme ? scheme.hash : null;
  const signature = shape.signature ?? sign(hash, tbs, signer);
  const der = encodeDer(sequence(tbs, writeSignatureAlgorithm(scheme), bitString(signature)));
  return { certificate: readCertificate(der), key };
}

function buildExtensions(shape: CertificateShape, key: KeyObject, signer: KeyObject): DerNode[] {
  const keyId = (of: KeyObject): Buffer => publicDer(of).subarray(-20);
  const { ca = false, pathLength, usage, extendedUsage, mail, more = [], keyIds = true } = shape;
  const basic = [...(ca ? [boolean(true)] : []), ...(pathLength === undefined ? [] : [integer(pathLength)])];
  const bits = usage?.map((bit) => KEY_USAGE.indexOf(bit)) ?? [];
  return [
    ...(ca === 'absent' ? [] : [extension(OID.basicConstraints, sequence(...basic), true)]),
    ...(usage ? [extension(OID.keyUsage, namedBits(...bits), true)] : []),
    ...(extendedUsage ? [extension(OID.extendedKeyUsage, sequence(...extendedUsage.map(oid)))] : []),
    ...(mail ? [extension(OID.subjectAltName, sequence(...mail.map(rfc822)))] : []),
    ...(keyIds
      ? [
          extension(OID.subjectKeyIdentifier, octetString(keyId(key))),
          extension(OID.authorityKeyIdentifier, sequence(implicit(0, octetString(keyId(signer))))),
        ]
      : []),
    ...more,
  ];
}

export const root = (shape: CertificateShape = {}): TestCertificate =>
  makeCertificate({ name: 'Test Root', ca: true, usage: ['keyCertSign', 'cRLSign'], ...shape });

export const intermediateCa = (
  issuer: TestCertificate,
  name: string,
  shape: CertificateShape = {},
): TestCertificate =>
  makeCertificate({ name, issuer, ca: true, usage: ['keyCertSign', 'cRLSign'], ...shape });

export const userCertificate = (issuer: TestCertificate, shape: CertificateShape = {}): TestCertificate =>
  makeCertificate({
    name: 'Alice',
    issuer,
    usage: ['digitalSignature'],
    extendedUsage: [OID.emailProtection],
    mail: ['alice@example.org'],
    ...shape,
  });

/** Signs with a software key, as the `keys` process would. */
export function softwareSigner(key: KeyObject): Signer {
  return async (scheme, tbs) => sign('hash' in scheme ? scheme.hash : null, tbs, key);
}

export function pem(der: Uint8Array, label = 'CERTIFICATE'): string {
  const lines =
    Buffer.from(der)
      .toString('base64')
      .match(/.{1,64}/g) ?? [];
  return `-----BEGIN ${label}-----\n${lines.join('\n')}\n-----END ${label}-----\n`;
}

/** A folder for the duration of `use`. */
export function inFolder<T>(use: (folder: string) => T): T {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-x509-'));
  try {
    return use(folder);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

export const openssl = (...args: readonly string[]): string =>
  execFileSync('openssl', args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] });

export interface OpensslVerifyOptions {
  readonly leaf: X509Certificate;
  readonly roots: readonly X509Certificate[];
  readonly others?: readonly X509Certificate[];
  /** One CRL, or all that may concern the leaf: delta, partitioned and indirect ones. */
  readonly crl?: Uint8Array | readonly Uint8Array[];
  readonly purpose?: 'smimesign' | 'smimeencrypt' | 'timestampsign';
  readonly atMs?: number;
  /** `-x509_strict`: the requirements of RFC 5280 for issuers. */
  readonly strict?: boolean;
}

/** The verdict of `openssl verify`: `OK` or its error line. */
export function opensslVerdict(options: OpensslVerifyOptions): string {
  return inFolder((folder) => {
    const file = (name: string, text: string): string => {
      writeFileSync(join(folder, name), text);
      return join(folder, name);
    };
    const pems = (certificates: readonly X509Certificate[]): string =>
      certificates.map(({ der }) => pem(der)).join('');
    const { leaf, roots, others = [], crl, purpose, atMs = NOW } = options;
    const args = [
      'verify',
      '-policy_check',
      '-policy',
      '2.5.29.32.0', // Any policy, because OpenSSL treats an empty set literally.
      '-no-CApath',
      '-CAfile',
      file('roots.pem', pems(roots)),
      '-attime',
      `${atMs / 1000}`,
    ];
    if (others.length > 0) args.push('-untrusted', file('others.pem', pems(others)));
    if (options.strict) args.push('-x509_strict');
    if (purpose) args.push('-purpose', purpose);
    if (crl) {
      const lists = (crl instanceof Uint8Array ? [crl] : crl).map((der) => pem(der, 'X509 CRL')).join('');
      args.push('-crl_check', '-extended_crl', '-use_deltas', '-CRLfile', file('crl.pem', lists));
    }
    const { stdout, stderr } = spawnSync('openssl', [...args, file('leaf.pem', pem(leaf.der))], {
      encoding: 'utf8',
    });
    const fault = /error \d+ at.*/.exec(stderr)?.[0];
    if (!fault && !/: OK\s*$/.test(stdout)) throw new Error(`openssl verify: ${stderr}`);
    return fault ?? 'OK';
  });
}

/** The same certificate with another fingerprint: its outer length, which is not signed, has a leading zero. */
export function reencode(original: TestCertificate): TestCertificate {
  const { der } = original.certificate;
  const padded = Buffer.concat([Buffer.of(der[0]!, der[1]! + 1, 0), der.subarray(2)]);
  return { ...original, certificate: readCertificate(padded) };
}
