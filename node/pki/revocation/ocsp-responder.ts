/**
 * The OCSP responder (RFC 6960 §2, §4). It answers for our own CAs from the log, and for known third-party certificates
 * with the status from their CAs.
 *
 * External clients get answers only for our own CAs, since anything else would reveal who our partners are.
 */

import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { type Certificate, certificateDecider } from '#domain/pki/certificates/certificate.ts';
import {
  formatSerial,
  readCertificate,
  type X509Certificate,
} from '#node/formats/crypto/x509/certificate.ts';
import { toCertificateDetails } from '#node/formats/crypto/x509/certificate-facts.ts';
import { readOcspRequest } from '#node/formats/crypto/x509/ocsp-request.ts';
import type { OcspCertStatus } from '#node/formats/crypto/x509/ocsp-response.ts';
import { writeOcspErrorResponse, writeOcspResponse } from '#node/formats/crypto/x509/ocsp-response-writer.ts';
import { tryParse, X509Error } from '#node/formats/crypto/x509/x509-error.ts';
import { loadState } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { checkCertificateStatus, type StatusPorts } from './certificate-status.ts';
import type { LogIndex } from './log-index.ts';
import type { ResponderIdentity } from './responder-identity.ts';

const TIMEOUT_MS = 10_000; // Most clients give up after 15 seconds.
/** Every client sees a revocation within an hour, whatever caches responses in between. */
const RESPONSE_VALIDITY_MS = HOUR_MS;

export interface ResponderPorts {
  readonly ledger: Pick<LedgerPort, 'read' | 'readStream'>;
  readonly index: Pick<LogIndex, 'knownCas' | 'certificates'>;
  readonly identity: Pick<ResponderIdentity, 'getSigner'>;
  readonly status: StatusPorts;
}

export interface OcspReply {
  readonly response: Uint8Array;
  /** How long the response may be cached, or null if it must not be. */
  readonly untilMs: number | null;
}

/** The call with which `publish` relays an OCSP request from the Internet. */
export interface OcspPort {
  respond(params: { request: Uint8Array }): OcspReply;
}

const refused = (refusal: Parameters<typeof writeOcspErrorResponse>[0]): OcspReply => ({
  response: writeOcspErrorResponse(refusal),
  untilMs: null,
});

/** `client` is `internal` for the internal network and `external` for the public endpoint. */
export async function handleOcspRequest(
  ports: ResponderPorts,
  request: Uint8Array,
  client: 'internal' | 'external',
): Promise<OcspReply> {
  const query = tryParse(() => readOcspRequest(request));
  if (query instanceof X509Error) return refused('malformed-request');
  const issuers = query.ids.map((id) => ports.index.knownCas.findIssuer(id));
  const [first] = issuers;
  if (!first || issuers.some((item) => !item || (client === 'external' && !item.isOwn))) {
    return refused('unauthorized'); // RFC 5019 §2.2.3: we are not authoritative.
  }
  const signer = await ports.identity.getSigner(first.certificate);
  if (!signer) return refused('try-later');
  // An offline root has certified no responder, so its status is available only from its CRL.
  if (client === 'external' && !signer.certificate.isSignedBy(first.certificate))
    return refused('unauthorized');
  const entries = await Promise.all(
    query.ids.map(async (id, index) => {
      const issuer = issuers[index]?.certificate ?? first.certificate;
      return { id, status: await getCertStatus(ports, issuer, formatSerial(id.serial)) };
    }),
  );
  const thisUpdateMs = Math.floor(ports.status.nowMs() / 1000) * 1000;
  const nextUpdateMs = thisUpdateMs + RESPONSE_VALIDITY_MS;
  const { nonce } = query;
  const response = writeOcspResponse(entries, signer, { thisUpdateMs, nextUpdateMs, nonce });
  const isDefinite = entries.every(({ status }) => status.kind !== 'unknown');
  return { response, untilMs: nonce === null && isDefinite ? nextUpdateMs : null };
}

async function getCertStatus(
  ports: ResponderPorts,
  issuer: X509Certificate,
  serial: string,
): Promise<OcspCertStatus> {
  const recorded = await findRecordedCertificate(ports, issuer, serial);
  if (!recorded) return { kind: 'unknown' };
  const { revocation } = recorded.state;
  if (revocation) return { kind: 'revoked', atMs: revocation.at, reason: revocation.reason };
  if (!recorded.certificate) return { kind: 'unknown' };
  const query = { certificate: recorded.certificate, issuer, anchor: issuer, otherCertificates: [] };
  const status = await checkCertificateStatus(ports.status, query, TIMEOUT_MS);
  return status.kind === 'revoked' ? status : { kind: status.kind };
}

const SAME_SERIAL_MAX = 10; // Certificates beyond this many with the same serial are not examined.

interface RecordedCertificate {
  /** Null if its owner was erased. */
  readonly certificate: X509Certificate | null;
  readonly state: Exclude<Certificate, { status: 'absent' }>;
}

/** Returns null if the log has no such certificate, which for our own CAs means that they did not issue it. */
async function findRecordedCertificate(
  { ledger, index }: ResponderPorts,
  issuer: X509Certificate,
  serial: string,
): Promise<RecordedCertificate | null> {
  for (const position of [...index.certificates.find(serial)].slice(0, SAME_SERIAL_MAX)) {
    const [event] = await ledger.read(position, 1);
    if (!event) continue;
    const state = await loadState(ledger, certificateDecider, event.stream);
    if (state.status === 'absent' || state.facts.serial !== serial) continue;
    if (state.facts.der === '') {
      const isOurs =
        state.origin === 'own-ca' && state.facts.issuer === toCertificateDetails(issuer, null).subject;
      if (isOurs) return { certificate: null, state };
      continue;
    }
    const certificate = readCertificate(fromBase64Url(state.facts.der));
    const isFromIssuer = certificate.issuer.key === issuer.subject.key && certificate.isSignedBy(issuer);
    if (isFromIssuer) return { certificate, state };
  }
  return null;
}
