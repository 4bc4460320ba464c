/**
 * The OCSP responder (RFC 6960 §2, §4). It answers for our own CAs from the log, and for known third-party certificates
 * with the status from their CAs.
 *
 * External clients get answers only for our own CAs, since anything else would reveal who our partners are.
 */

import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { type Certificate, certificateDecider } from '#domain/pki/certificates/certificate.ts';
import { readCertificate, serialText, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { type CertificateId, readOcspRequest } from '#node/formats/crypto/x509/ocsp-request.ts';
import type { OcspCertStatus } from '#node/formats/crypto/x509/ocsp-response.ts';
import {
  type OcspSigner,
  writeOcspRefusal,
  writeOcspResponse,
} from '#node/formats/crypto/x509/ocsp-response-writer.ts';
import { tryParse, X509Error } from '#node/formats/crypto/x509/x509-error.ts';
import { loadState } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { certificateStatus, type StatusPorts } from './certificate-status.ts';
import type { LogIndex, SerialIndex } from './log-index.ts';
import type { CertificateStatus } from './port.ts';
import type { ResponderIdentity } from './responder-identity.ts';

// The responder's data sources: the log and third-party CAs.

const TIMEOUT_MS = 10_000; // Most clients give up after 15 seconds.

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

/** Every client sees a revocation within an hour, whatever caches responses in between. */
const RESPONSE_VALIDITY_MS = 3_600_000;

export interface ResponderPorts {
  /** The CA that a request names, if it is ours or otherwise known. */
  issuerOf(id: CertificateId): { readonly certificate: X509Certificate; readonly isOwn: boolean } | null;
  /** Null if the certificate is unknown, which for our own CAs means that they did not issue it. */
  recorded(issuer: X509Certificate, serial: string): Promise<RecordedCertificate | null>;
  statusOf(certificate: X509Certificate, issuer: X509Certificate): Promise<CertificateStatus>;
  /** The signer for this CA, or a fallback for a third-party CA. Null if there is no responder certificate yet. */
  signerFor(issuer: X509Certificate): Promise<OcspSigner | null>;
  readonly nowMs: () => number;
}

export interface OcspReply {
  readonly response: Uint8Array;
  /** How long the response may be cached, or null if it must not be. */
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
    return refused('unauthorized'); // RFC 5019 §2.2.3: we are not authoritative.
  }
  const signer = await ports.signerFor(first.certificate);
  if (!signer) return refused('try-later');
  // An offline root has certified no responder, so only its CRL speaks for it.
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

// Looking up a certificate and its recorded state in the log, by issuer and serial number.

const SAME_SERIAL_MAX = 10; // Certificates beyond this many with the same serial are not examined.

export interface RecordedCertificate {
  readonly certificate: X509Certificate;
  readonly state: Exclude<Certificate, { status: 'absent' }>;
}

/** Returns null if the log has no such certificate. */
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
    const isFromIssuer = certificate.issuer.key === issuer.subject.key && certificate.isSignedBy(issuer);
    if (isFromIssuer) return { certificate, state };
  }
  return null;
}
