/**
 * Records an operator's request in a quarantined message: a rule to skip from now on (SpoolHeader.pastRules), or a bounce
 * (SpoolHeader.sendBack).
 */

import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import { BOUNCE_PENDING_REASON } from '#domain/policy/planning/quarantine-reason.ts';
import { type QuarantineReason, writeToQuarantine } from '#node/mail/pipeline/enqueue/quarantine.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { withSealedFile } from '#node/pki/keys/unseal.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { quarantineFilePath, type ReleaseRequest } from '#node/storage/spool/quarantine-folder.ts';
import type { OpenedFile } from '#node/storage/spool/sealed-file.ts';

/** Durable once it resolves. */
export async function applyReleaseRequest(
  layout: Layout,
  keys: Pick<KeysPort, 'openSealedKey'>,
  holdId: string,
  request: ReleaseRequest,
): Promise<void> {
  return withSealedFile(quarantineFilePath(layout, holdId), keys, async (file: OpenedFile<SpoolHeader>) => {
    const { header, quarantineReason } = applyRequestToHeader(file.header, request);
    // The same message and recipients give the same hold id, so this overwrites the hold.
    await writeToQuarantine(layout, header, file.octets, header.envelope.recipients, quarantineReason);
  });
}

/** The latest request wins, so a release cancels a pending bounce. */
function applyRequestToHeader(
  { sendBack: _, ...header }: SpoolHeader,
  { pastRule, sendBack }: ReleaseRequest,
): { header: SpoolHeader; quarantineReason: QuarantineReason } {
  if (sendBack)
    return {
      header: { ...header, sendBack },
      quarantineReason: { reason: BOUNCE_PENDING_REASON, waitsFor: [] },
    };
  if (pastRule === null) return { header, quarantineReason: { reason: 'being released', waitsFor: [] } };
  const pastRules = [...new Set([...(header.pastRules ?? []), pastRule])];
  const reason = `released, skipping the rule: ${pastRule}`;
  const quarantineReason = { reason, waitsFor: [], rule: pastRule };
  return { header: { ...header, pastRules, releasedAtMs: Date.now() }, quarantineReason };
}
