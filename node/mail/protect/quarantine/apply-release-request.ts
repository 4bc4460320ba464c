/**
 * Writes into a held mail what an operator wants of it: which rule it passes from now on (SpoolHeader.pastRules), or that it
 * goes back to its sender (SpoolHeader.sendBack). Durable when resolved.
 */
import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import { type HoldReason, holdMail } from '#node/mail/protect/pipeline/enqueue/quarantine.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { BEING_RETURNED, type ReleaseWish, sealedOf } from '#node/storage/spool/hold-folder.ts';
import { openSealedFile } from '#node/storage/spool/sealed-file.ts';

export async function writeWish(
  layout: Layout,
  keys: Pick<KeysPort, 'openSealedKey'>,
  holdId: string,
  wish: ReleaseWish,
): Promise<void> {
  const file = await openSealedFile<SpoolHeader>(sealedOf(layout, holdId), (box) =>
    keys.openSealedKey({ box }),
  );
  try {
    const { octets } = file;
    const { header, why } = asWished(file.header, wish);
    // The same recipients of the same mail are the same hold: it is put over itself.
    await holdMail(layout, header, octets, header.envelope.recipients, why);
  } finally {
    file.close();
  }
}

/** The last wish counts: a mail that was to be returned is not, once somebody wants it to be processed. */
function asWished(
  { sendBack: _, ...header }: SpoolHeader,
  { pastRule, sendBack }: ReleaseWish,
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
