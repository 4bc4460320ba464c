/** The report for an OpenPGP message that cannot be decrypted. */
import type { LayerReport } from '#domain/mail/structure/verdict.ts';

export type EncryptedReport = Extract<LayerReport, { kind: 'encrypted' }>;

export function failedReport(reason: string): EncryptedReport {
  return {
    kind: 'encrypted',
    technology: 'openpgp',
    algorithms: [],
    weak: [],
    authenticated: false,
    outcome: 'failed',
    reason,
  };
}
