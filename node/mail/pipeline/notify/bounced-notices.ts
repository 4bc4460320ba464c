/** Recognises the bounce of a notice that a smart host had accepted. A server with the DSN extension bounces no codes. */

import { DAY_MS } from '#domain/kernel/time-units.ts';
import { parseAutomaticMessage } from '#domain/mail/automatic-message.ts';
import type { ClassifiedMail } from '#domain/mail/stages.ts';
import type { MessageReport } from '#node/mail/pipeline/contracts/report.ts';
import { parseSpoolIdTime } from '#node/storage/spool/spool-id.ts';
import { parseNoticeMessageId } from '#node/storage/trace/notice-trace.ts';

export function detectBouncedNotice({
  header,
  octets,
  entity,
}: ClassifiedMail): MessageReport['bouncedNotice'] {
  const { sender, recipients } = header.envelope;
  const bounce = sender === null ? parseAutomaticMessage(octets, entity, sender) : null;
  if (bounce?.kind !== 'bounce') return undefined;
  const notice = parseNoticeMessageId(bounce.originalId ?? '');
  const failed = bounce.recipients.find(({ action }) => action === 'failed');
  if (!notice || !failed) return undefined;
  // The trace of an invented message from the future would never expire.
  if ((parseSpoolIdTime(notice.message ?? '') ?? 0) > header.session.receivedAtMs + DAY_MS) return undefined;
  const result = { event: 'bounced', nextHop: '', reply: failed.status } as const;
  return { ...notice, sender: recipients[0]?.address ?? '', recipient: failed.address, result };
}
