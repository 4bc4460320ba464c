/** Fixes the signing time of a message, and gives it a Date that mail clients accept with that time. */

import { alignDateWithSignature } from '#domain/mail/headers/signing-date.ts';
import type { MessageVersion } from '#domain/mail/stages.ts';
import { type Reason, reason } from '#domain/policy/reasons.ts';
import { withEdits } from './content.ts';

export interface DatedVersion {
  readonly version: MessageVersion;
  readonly signedAtMs: number;
  /** For the trace; null if Date is unchanged. */
  readonly note: Reason | null;
}

/** Call this once the signing key exists, because a signature must not be older than its key. */
export function dateForSigning(version: MessageVersion): DatedVersion {
  const signedAtMs = Date.now();
  const { edits, isAdjusted } = alignDateWithSignature(version.entity.header, signedAtMs);
  const note = isAdjusted ? reason('step.dateAdjusted') : null;
  return { version: withEdits(version, edits), signedAtMs, note };
}
