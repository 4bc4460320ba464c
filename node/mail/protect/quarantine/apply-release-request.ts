/**
 * Writes into a held mail what an operator wants of it: which rule it passes from now on (SpoolHeader.pastRules), or that it
 * goes back to its sender (SpoolHeader.sendBack). Durable when resolved.
 */

import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import { type HoldReason, holdMail } from '#node/mail/protect/pipeline/enqueue/quarantine.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { BEING_RETURNED, type ReleaseRequest, sealedOf } from '#node/storage/spool/hold-folder.ts';
import type { OpenedFile } from '#node/storage/spool/sealed-file.ts';
import { withSealedFile } from '../context/context.ts';

export async function writeWish(
  layout: Layout,
  keys: Pick<KeysPort, 'openSealedKey'>,
  holdId: string,
  wish: ReleaseRequest,
): Promise<void> {
  return withSealedFile(sealedOf(layout, holdId), keys, async (file: OpenedFile<SpoolHeader>) => {
    const { octets } = file;
    const { header, why } = asWished(file.header, wish);
    // The same recipients of the same mail are the same hold: it is put over itself.
    await holdMail(layout, header, octets, header.envelope.recipients, why);
  });
}

/** The last wish counts: a mail that was to be returned is not, once somebody wants it to be processed. */
function asWished(
  { sendBack: _, ...header }: SpoolHeader,
  { pastRule, sendBack }: ReleaseRequest,
): { header: SpoolHeader; why: HoldReason } {
  if (sendBack) return { header: { ...header, sendBack }, why: { reason: BEING_RETURNED, waitsFor: [] } };
  if (pastRule === null) return { header, why: { reason: 'being released', waitsFor: [] } };
  const pastRules = [...new Set([...(header.pastRules ?? []), pastRule])];
  const reason = `released past the rule: ${pastRule}`;
  return {
    header: { ...header, pastRules, releasedAtMs: Date.now() },
    why: { reason, waitsFor: [], rule: pastRule },
  };
}
