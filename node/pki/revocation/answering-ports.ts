/** What answers to OCSP questions need, from the log and from what other authorities say. */
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { AnsweringPorts } from './answer-ocsp.ts';
import { certificateStatus } from './certificate-status.ts';
import type { LogKnowledge } from './log-knowledge.ts';
import { recordedCertificate } from './recorded-certificate.ts';
import type { ResponderIdentity } from './responder-identity.ts';
import type { StatusPorts } from './status-question.ts';

const PATIENCE_MS = 10_000; // Of programs that ask: most give up after 15 seconds.

export function answeringPorts(
  ledger: Pick<LedgerPort, 'read' | 'readStream'>,
  { authorities, certificates }: Pick<LogKnowledge, 'authorities' | 'certificates'>,
  identity: Pick<ResponderIdentity, 'signerFor'>,
  ports: StatusPorts,
): AnsweringPorts {
  return {
    issuerOf: (id) => authorities.issuerOf(id),
    recorded: (issuer, serial) => recordedCertificate(ledger, certificates, issuer, serial),
    statusOf: (certificate, issuer) =>
      certificateStatus(ports, { certificate, issuer, anchor: issuer, others: [] }, PATIENCE_MS),
    signerFor: (issuer) => identity.signerFor(issuer),
    nowMs: ports.nowMs,
  };
}
