/** The part of a sender's notice that offers to recall the message. */

import type { Language } from '#domain/kernel/language.ts';
import type { ProtectedMail } from '#domain/mail/stages.ts';
import { formatZonedTime } from '#domain/partners/notices/date-format.ts';
import { parseExpiryDays } from '#domain/partners/webmail/expiry-command.ts';
import type { OnlinePart } from '#domain/partners/webmail/message-status.ts';
import type { RecallOffer, SenderNotice } from '#domain/partners/webmail/sender-notice.ts';
import type { Copy, RecipientPlan } from '#domain/policy/planning/plan.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import type { Delivery } from '#node/partners/webmail/protocol/delivery.ts';
import { createRecallOffer } from '#node/partners/webmail-accounts/recall-offer.ts';
import { resolveTimeZone } from '#node/platform/config/time-zone.ts';

type MessageWithoutNotices = Omit<ProtectedMail, 'notices'>;

/** The role of a webmail copy that accompanies an email: the PDF's online copy, or the linked files. */
export function getOnlinePart(copy: Copy, plan: RecipientPlan | undefined): OnlinePart | undefined {
  const isPdf = plan?.copies.some(
    (planned) => planned.deliverTo === copy.deliverTo && planned.protection.encrypt === 'pdf',
  );
  if (isPdf) return 'pdf';
  return copy.linksFiles ? 'files' : undefined;
}

const waitsForMailbox = ({ quarantined }: MessageWithoutNotices): boolean =>
  quarantined.some(({ pdfWait }) => pdfWait?.isMailbox);

export const isRecallable = (message: MessageWithoutNotices): boolean =>
  message.outgoing.some(({ mailbox }) => mailbox) || waitsForMailbox(message);

export function findExpiryProblem({ facts, outgoing }: MessageWithoutNotices): SenderNotice['expiryProblem'] {
  const days = parseExpiryDays(facts.subject);
  if (days === null) return undefined;
  if (days === 'invalid') return days;
  return outgoing.some(({ mailbox, isExtraCopy }) => !mailbox && !isExtraCopy) ? 'onlyWebmail' : undefined;
}

interface NoticeAddressing {
  readonly to: string;
  readonly subject: string;
  readonly gateway: string;
  readonly webmailUrl: string | null;
  readonly language: Language;
  /** The notice's usual Message-ID. */
  readonly messageId: string;
}

/** Returns null if nothing can be recalled. A reply to a notice with the returned `messageId` can recall the message. */
export async function offerRecall(
  message: MessageWithoutNotices,
  { language, messageId, ...notice }: NoticeAddressing,
  { keys, settings }: Pick<PipelinePorts, 'keys' | 'settings'>,
): Promise<{ readonly messageId: string; readonly facts: RecallOffer } | null> {
  if (!isRecallable(message)) return null;
  const plans = new Map(message.plans.map((plan) => [plan.recipient, plan]));
  const online = message.outgoing.flatMap(({ mailbox, copy, originalRecipients: [recipient = ''] }) => {
    const { item, record } = (mailbox?.delivery ?? {}) as Partial<Delivery>;
    const part = getOnlinePart(copy, plans.get(recipient));
    return item && record
      ? [{ item: item.name, mailbox: record.mailbox, part, untilMs: item.expiresAtMs }]
      : [];
  });
  // Only the trace knows which recipients are waiting, or also got an email.
  const copies = message.quarantined.length > 0 || online.some(({ part }) => part) ? null : online;
  const { reference, links } = await createRecallOffer(keys, {
    ...notice,
    spoolId: message.header.spoolId,
    copies,
  });
  const [untilMs, differentUntilMs] = new Set(online.map((copy) => copy.untilMs));
  const expiresAt =
    untilMs && differentUntilMs === undefined
      ? formatZonedTime(untilMs, language, resolveTimeZone(settings))
      : null;
  // A message that is released in parts causes several notices. A reference to `all` copies would give them the same Message-ID.
  const suffix = reference.includes('.all.') ? `.${messageId.slice(1, 9)}` : '';
  return {
    messageId: `<${reference}${suffix}@${settings.hostname}>`,
    facts: { links, expiresAt, parts: [...new Set(online.flatMap(({ part }) => part ?? []))] },
  };
}
