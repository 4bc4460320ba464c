/** The categories by which quarantined messages are filtered. Pure. */

import { OVERRIDES } from '#domain/policy/overrides.ts';
import { parseQuarantineReason } from '#domain/policy/planning/quarantine-reason.ts';

export const QUARANTINE_KINDS = ['rule', 'key', 'password', 'damaged', 'decision', 'sender'] as const;
/**
 * `rule`: quarantined by a rule. `key`: a recipient has no known key. `password`: waiting for a PDF password.
 * `damaged`: the file cannot be read. `decision`: anything else that an administrator must decide.
 * `sender`: waiting for the sender's answer about a recipient, which needs no operator.
 */
export type QuarantineKind = (typeof QUARANTINE_KINDS)[number];

export function getQuarantineKind(entry: {
  readonly reason?: string | undefined;
  readonly rule?: string | null | undefined;
  readonly pdfWait?: unknown;
  readonly waitsFor?: readonly string[] | undefined;
  readonly isDamaged: boolean;
}): QuarantineKind {
  if (entry.isDamaged) return 'damaged';
  if (parseQuarantineReason(entry.reason ?? '') === 'awaits-sender') return 'sender';
  if (entry.rule === OVERRIDES.recipientCheck) return 'decision';
  if (entry.rule && entry.rule !== OVERRIDES.bounce) return 'rule';
  if (entry.pdfWait) return 'password';
  return entry.waitsFor?.length ? 'key' : 'decision';
}
