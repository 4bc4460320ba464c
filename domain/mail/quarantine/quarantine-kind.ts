/** The categories by which quarantined messages are filtered. Pure. */
import { OVERRIDES } from '#domain/policy/overrides.ts';

export const QUARANTINE_KINDS = ['rule', 'key', 'password', 'damaged', 'decision'] as const;
/**
 * `rule`: quarantined by a rule. `key`: a recipient has no known key. `password`: waiting for a PDF password.
 * `damaged`: the file cannot be read. `decision`: anything else that an administrator must decide.
 */
export type QuarantineKind = (typeof QUARANTINE_KINDS)[number];

export function getQuarantineKind(entry: {
  readonly rule?: string | null | undefined;
  readonly pdfWait?: unknown;
  readonly waitsFor?: readonly string[] | undefined;
  readonly isDamaged: boolean;
}): QuarantineKind {
  if (entry.isDamaged) return 'damaged';
  if (entry.rule && entry.rule !== OVERRIDES.bounce) return 'rule';
  if (entry.pdfWait) return 'password';
  return entry.waitsFor?.length ? 'key' : 'decision';
}
