/** A certificate of the log by its issuer and serial number, with what operators said of it. */

import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { type Certificate, certificateDecider } from '#domain/pki/certificates/certificate.ts';
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { loadState } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { SerialIndex } from './serial-index.ts';

const SAME_SERIAL_MAX = 10; // Whoever issues more certificates of one number than this gets no answer.

export interface RecordedCertificate {
  readonly certificate: X509Certificate;
  readonly state: Exclude<Certificate, { status: 'absent' }>;
}

/** Null when the log knows no such certificate. */
export async function recordedCertificate(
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
