/**
 * Renders a stored message as its recipient's mail client would: with the demo partner's keys if it is addressed to the
 * partner, otherwise without keys.
 *
 * This reuses the gateway's decryption code. The partner trusts the gateway's CA and does not check revocation, because
 * demo mode has no network access.
 */

import { join } from 'node:path';
import { parseFrom } from '#domain/formats/address/address-list.ts';
import { decodeCharset } from '#domain/formats/mime/charset.ts';
import { decodeEncodedWords } from '#domain/formats/mime/encoded-word.ts';
import { firstValue } from '#domain/formats/mime/header.ts';
import { type Octets, toOctets } from '#domain/formats/mime/octets.ts';
import { concatChunks } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { walkEntities } from '#domain/formats/mime/tree.ts';
import {
  computeVerdict,
  type SignatureProblem,
  type Technology,
  type Verdict,
} from '#domain/mail/structure/verdict.ts';
import { UNLISTED } from '#domain/policy/facts.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { CertificatePool } from '#node/formats/crypto/x509/certificate-pool.ts';
import { formatDn } from '#node/formats/crypto/x509/distinguished-name.ts';
import { certificateAddresses } from '#node/formats/crypto/x509/mail-usage.ts';
import { findPath } from '#node/formats/crypto/x509/path-builder.ts';
import { type MailContent, parseContent } from '#node/mail/pipeline/content/content.ts';
import type { RecipientKeys } from '#node/mail/pipeline/contracts/facts.ts';
import type { CallMain, MainPort } from '#node/mail/pipeline/contracts/requests.ts';
import { readSenderField } from '#node/mail/pipeline/decrypt/signature-outcome.ts';
import { newDecompressionBudget, unwrapLayers } from '#node/mail/pipeline/decrypt/unwrap-layers.ts';
import type { SignerQuery, SignerResult } from '#node/pki/validation/port.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { rejectUnknownMethod, withOverrides } from '#node/platform/ipc/port.ts';
import { DEMO_PARTNER, DEMO_PARTNER_PGP } from './demo-material.ts';
import type { DemoPartner } from './demo-partner.ts';
import { createPartnerPort } from './partner-port.ts';

const TEXT_CHARS_MAX = 100_000; // The most that the admin UI displays.

/** The trust material that the partner has received from the gateway's users. */
export interface PartnerTrustStore {
  /** The gateway's CA certificates, DER. */
  readonly caCertificates: readonly Uint8Array[];
  /** The sender's OpenPGP public keys, binary. */
  readonly openPgpKeys: readonly Uint8Array[];
}

export interface PartnerView {
  readonly subject: string;
  /** The first plain text part; empty if there is none or decryption failed. */
  readonly text: string;
  readonly technology: Technology | null;
  readonly encryption: Verdict['encryption'];
  readonly signature: Verdict['signature'];
  readonly problem: SignatureProblem | null;
  readonly signerAddress: string;
  readonly signerIssuer: string;
  readonly algorithms: readonly string[];
}

interface ReadResult {
  readonly view: PartnerView;
  /** The certificates included in an S/MIME signature, DER. A reply can be encrypted to them. */
  readonly certificates: readonly Uint8Array[];
  /** The decrypted message; null if it cannot be read. */
  readonly octets: Octets | null;
}

export interface ReadRequest {
  readonly raw: Uint8Array;
  readonly recipients: readonly string[];
  /** The CAs and keys that the partner trusts. */
  readonly trustStore: PartnerTrustStore;
  readonly atMs: number;
}

export async function readAsPartner(
  layout: Layout,
  partner: DemoPartner,
  request: ReadRequest,
): Promise<ReadResult> {
  const outer = parseContent(toOctets(request.raw));
  if (!outer) return { view: UNREADABLE, certificates: [], octets: null };
  const certificates: Uint8Array[] = [];
  const from = parseFrom(outer.entity.header.fields);
  const { layers, content, unprocessed } = await unwrapLayers(outer, {
    recipient: buildRecipientKeys(partner, request.recipients),
    ports: {
      settings: { layout: { scratch: join(layout.mailbox, 'scratch') } },
      callMain: createPartnerResponder(request.trustStore, certificates),
      keys: createPartnerPort(partner),
    },
    from: from.ok ? from.address.text : null,
    messageRef: { spoolId: '', messageId: null },
    sender: readSenderField(outer.entity.header),
    atMs: request.atMs,
    budget: newDecompressionBudget(),
    validationRevision: null,
    unprotectedTexts: new Set(),
    weakCiphers: [],
  });
  const verdict = computeVerdict(layers, unprocessed);
  const displayed = content ?? outer;
  const view: PartnerView = {
    subject: decodeEncodedWords(readSubject(displayed) ?? readSubject(outer) ?? ''),
    text: verdict.encryption === 'not-opened' ? '' : extractPlainText(displayed),
    technology: layers[0]?.technology ?? null,
    encryption: verdict.encryption,
    signature: verdict.signature,
    problem: verdict.problem,
    signerAddress: verdict.signer?.addresses[0] ?? '',
    signerIssuer: verdict.signer?.issuer ?? '',
    algorithms: [
      ...new Set(layers.flatMap((layer) => (layer.kind === 'compressed' ? [] : layer.algorithms))),
    ],
  };
  return { view, certificates, octets: verdict.encryption === 'not-opened' ? null : displayed.octets };
}

const UNREADABLE: PartnerView = {
  subject: '',
  text: '',
  technology: null,
  encryption: 'none',
  signature: 'none',
  problem: null,
  signerAddress: '',
  signerIssuer: '',
  algorithms: [],
};

/** Each of the partner's addresses has one key. Messages to other addresses stay encrypted. */
function buildRecipientKeys({ smime, openPgp }: DemoPartner, recipients: readonly string[]): RecipientKeys {
  const certificate = {
    keyId: 'smime',
    certificate: smime.certificate.der,
    chain: [],
    encryptionCertificate: null,
  };
  const key = { keyId: 'openpgp', publicKey: openPgp.publicKey, fingerprint: openPgp.key.getFingerprint() };
  return {
    address: recipients[0] ?? '',
    language: 'en',
    isInternal: true,
    ruleSet: { organisation: '', position: '' },
    enrolled: true,
    user: UNLISTED,
    certificate: null,
    noCertificateReason: '',
    capabilities: null,
    openPgpKey: null,
    noOpenPgpKeyReason: '',
    keySearch: '',
    decryptCertificates: recipients.includes(DEMO_PARTNER) ? [certificate] : [],
    pdf: { hasPassword: false, unavailableReason: 'a partner' },
    decryptOpenPgp: recipients.includes(DEMO_PARTNER_PGP) ? [key] : [],
  };
}

/** Validates signers from the partner's point of view. `signerCertificates` collects the message's certificates. */
function createPartnerResponder(
  { caCertificates, openPgpKeys }: PartnerTrustStore,
  signerCertificates: Uint8Array[],
): CallMain {
  return withOverrides<MainPort>(rejectUnknownMethod, {
    signer(query) {
      signerCertificates.push(query.certificate, ...query.extraCertificates);
      return validateSigner(query, caCertificates);
    },
    announceSigner: () => null, // The demo partner stores nothing.
    openPgpSigners: () => ({
      keys: openPgpKeys.map((publicKey) => ({ publicKey, fingerprint: '', trusted: true })),
    }),
  });
}

function validateSigner(request: SignerQuery, caCertificates: readonly Uint8Array[]): SignerResult {
  const leaf = readCertificate(request.certificate);
  const result = findPath(leaf, {
    usage: 'sign',
    atMs: request.atMs,
    anchors: new CertificatePool(caCertificates.map((der) => readCertificate(der))),
    intermediates: new CertificatePool(),
  });
  const isOutsideValidity = !result.ok && ['expired', 'not-yet-valid'].includes(result.problem);
  const pathProblem = isOutsideValidity ? 'expired' : 'not-trusted';
  return {
    problem: result.ok ? null : pathProblem,
    identity: {
      name: formatDn(leaf.subject),
      addresses: certificateAddresses(leaf),
      fingerprint: leaf.sha256,
      issuer: formatDn(leaf.issuer),
      claimedAtMs: null,
    },
  };
}

const readSubject = ({ entity }: MailContent): string | null => firstValue(entity.header, 'subject');

function extractPlainText({ octets, entity }: MailContent): string {
  for (const part of walkEntities(entity)) {
    if (part.contentType.value !== 'text/plain' || part.children.length > 0) continue;
    const bytes = concatChunks(decodedBody(octets, part));
    const charset = part.contentType.parameters.get('charset') ?? 'utf-8';
    return (decodeCharset(charset, bytes) ?? Buffer.from(bytes).toString('latin1'))
      .replace(/\r\n/g, '\n')
      .slice(0, TEXT_CHARS_MAX);
  }
  return '';
}
