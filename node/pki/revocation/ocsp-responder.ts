/**
 * Answers OCSP questions (RFC 6960 §2, §4): about certificates of our own authorities from the log, about known ones of
 * others as their authorities say.
 *
 * Strangers get an answer about our own only: what the gateway knows of others would tell them who our partners are.
 */

import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { type Certificate, certificateDecider } from '#domain/pki/certificates/certificate.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { readCertificate, serialText } from '#node/formats/crypto/x509/certificate.ts';
import type { CertificateId } from '#node/formats/crypto/x509/ocsp-request.ts';
import { readOcspRequest } from '#node/formats/crypto/x509/ocsp-request.ts';
import type { OcspCertStatus } from '#node/formats/crypto/x509/ocsp-response.ts';
import {
  type OcspSigner,
  writeOcspRefusal,
  writeOcspResponse,
} from '#node/formats/crypto/x509/ocsp-response-writer.ts';
import { tryParse, X509Error } from '#node/formats/crypto/x509/x509-error.ts';
import { loadState } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { StatusPorts } from './certificate-status.ts';
import { certificateStatus } from './certificate-status.ts';
import type { LogIndex, SerialIndex } from './log-index.ts';
import type { CertificateStatus } from './port.ts';
import type { ResponderIdentity } from './responder-identity.ts';

// What answers to OCSP questions need, from the log and from what other authorities say.

const TIMEOUT_MS = 10_000; // Of programs that ask: most give up after 15 seconds.

export function responderPorts(
  ledger: Pick<LedgerPort, 'read' | 'readStream'>,
  { authorities, certificates }: Pick<LogIndex, 'authorities' | 'certificates'>,
  identity: Pick<ResponderIdentity, 'signerFor'>,
  ports: StatusPorts,
): ResponderPorts {
  return {
    issuerOf: (id) => authorities.issuerOf(id),
    recorded: (issuer, serial) => recordedCertificate(ledger, certificates, issuer, serial),
    statusOf: (certificate, issuer) =>
      certificateStatus(ports, { certificate, issuer, anchor: issuer, others: [] }, TIMEOUT_MS),
    signerFor: (issuer) => identity.signerFor(issuer),
    nowMs: ports.nowMs,
  };
}

/** A revocation is seen by everybody within an hour, whatever keeps answers in between. */
const RESPONSE_VALIDITY_MS = 3_600_000;

export interface ResponderPorts {
  /** The authority that a question names, ours or one that is known here. */
  issuerOf(id: CertificateId): { readonly certificate: X509Certificate; readonly isOwn: boolean } | null;
  /** Null: it is not known here; of our own authorities: they have not issued it. */
  recorded(issuer: X509Certificate, serial: string): Promise<RecordedCertificate | null>;
  statusOf(certificate: X509Certificate, issuer: X509Certificate): Promise<CertificateStatus>;
  /** Who signs for this authority, or for one that is not ours; null: there is no certificate for it yet. */
  signerFor(issuer: X509Certificate): Promise<OcspSigner | null>;
  readonly nowMs: () => number;
}

export interface OcspReply {
  readonly response: Uint8Array;
  /** Until when it may be kept for others who ask the same; null: not at all. */
  readonly untilMs: number | null;
}

const refused = (refusal: Parameters<typeof writeOcspRefusal>[0]): OcspReply => ({
  response: writeOcspRefusal(refusal),
  untilMs: null,
});

export async function answerOcsp(
  ports: ResponderPorts,
  request: Uint8Array,
  client: 'inside' | 'stranger',
): Promise<OcspReply> {
  const query = tryParse(() => readOcspRequest(request));
  if (query instanceof X509Error) return refused('malformed-request');
  const issuers = query.ids.map((id) => ports.issuerOf(id));
  const [first] = issuers;
  if (!first || issuers.some((item) => !item || (client === 'stranger' && !item.isOwn))) {
    return refused('unauthorized'); // RFC 5019 §2.2.3: not for us to say.
  }
  const signer = await ports.signerFor(first.certificate);
  if (!signer) return refused('try-later');
  // A root whose key lies in a safe has certified nobody: its word is its list.
  if (client === 'stranger' && !signer.certificate.isSignedBy(first.certificate))
    return refused('unauthorized');
  const statements = await Promise.all(
    query.ids.map(async (id, index) => {
      const issuer = issuers[index]?.certificate ?? first.certificate;
      return { id, status: await certStatus(ports, issuer, serialText(id.serial)) };
    }),
  );
  const thisUpdateMs = Math.floor(ports.nowMs() / 1000) * 1000;
  const nextUpdateMs = thisUpdateMs + RESPONSE_VALIDITY_MS;
  const { nonce } = query;
  const response = writeOcspResponse(statements, signer, { thisUpdateMs, nextUpdateMs, nonce });
  const isDefinite = statements.every(({ status }) => status.kind !== 'unknown');
  return { response, untilMs: nonce === null && isDefinite ? nextUpdateMs : null };
}

async function certStatus(
  ports: ResponderPorts,
  issuer: X509Certificate,
  serial: string,
): Promise<OcspCertStatus> {
  const recorded = await ports.recorded(issuer, serial);
  if (!recorded) return { kind: 'unknown' };
  const { revocation } = recorded.state;
  if (revocation) return { kind: 'revoked', atMs: revocation.at, reason: revocation.reason };
  const status = await ports.statusOf(recorded.certificate, issuer);
  return status.kind === 'revoked' ? status : { kind: status.kind };
}

// A certificate of the log by its issuer and serial number, with what operators said of it.

const SAME_SERIAL_MAX = 10; // Whoever issues more certificates of one number than this gets no answer.

export interface RecordedCertificate {
  readonly certificate: X509Certificate;
  readonly state: Exclude<Certificate, { status: 'absent' }>;
}

/** Null when the log knows no such certificate. */
async function recordedCertificate(
  ledger: Pick<LedgerPort, 'read' | 'readStream'>,
  certificates: SerialIndex,
  issuer: X509Certificate,
  serial: string,
): Promise<RecordedCertificate | null> {
  for (const position of [...certificates.find(serial)].slice(0, SAME_SERIAL_MAX)) {
    const [event] = await ledger.read(position, 1);
    if (!event) continue;
    const state = await loadState(ledger, certificateDecider, event.stream);
    if (state.status === 'absent' || state.facts.serial !== serial) continue;
    const certificate = readCertificate(fromBase64Url(state.facts.der));
    const isIssuers = certificate.issuer.key === issuer.subject.key && certificate.isSignedBy(issuer);
    if (isIssuers) return { certificate, state };
  }
  return null;
}
