/** What the last check passes to `enqueue`, which takes no other copies. */

import type { OutgoingMail, ProtectedMail } from '#domain/mail/stages.ts';
import type { OutgoingCopy } from '#node/mail/dkim/outgoing-copy.ts';

export interface CheckedCopy extends OutgoingMail {
  /** The queue entries that were inspected: one, or one per server for a copy that goes to webmail. */
  readonly entries: readonly OutgoingCopy[];
}

export interface CheckedMail extends ProtectedMail {
  readonly outgoing: readonly CheckedCopy[];
}
