/** The notices to senders about their webmail messages, and the buttons for recalling a message. Pure. */

import { sanitizeLine } from '#domain/formats/mime/subject.ts';
import type { Language } from '#domain/kernel/language.ts';
import { formatDay, formatZonedTime } from '#domain/partners/notices/date-format.ts';
import { layoutTexts } from '../notices/layout-texts.ts';
import type { NoticeButton, NoticeContent } from '../notices/notice-content.ts';
import { noticeTexts } from '../notices/notice-texts.ts';
import type { AccessResult, OnlinePart, SenderNotification } from './message-status.ts';

/** The recall page, and `mailto:` URLs for senders who cannot reach it. */
export interface RecallLinks {
  readonly page: string;
  readonly recall: string;
  readonly withdraw: string;
}

export function recallButtons(
  language: Language,
  links: RecallLinks,
  emailAction: 'recall' | 'withdraw',
): NoticeButton[] {
  const t = noticeTexts(language);
  return [
    { label: t(`recallOffer.page.${emailAction}`), url: links.page },
    { label: t(`recallOffer.byEmail.${emailAction}`), url: links[emailAction] },
  ];
}

/**
 * `stopped`: recalled before it left the gateway. `pending`: a webmail server has not confirmed a request. `deferred`: the
 * request could not be recorded yet.
 */
type ReceiptKind = SenderNotification | AccessResult | 'stopped' | 'pending' | 'deferred';

/** The request may have been an email that also held a corrected text. */
const RECALL_RESULTS: ReadonlySet<ReceiptKind> = new Set(['taken-back', 'was-read', 'was-gone', 'stopped']);

const REMOVALS: ReadonlySet<ReceiptKind> = new Set(['taken-back', 'withdrawn', 'stopped']);

export interface Receipt {
  readonly kind: ReceiptKind;
  /** Empty if a rule hides it, or if it is not known. */
  readonly subject: string;
  readonly recipient: string;
  readonly sentAtMs: number;
  readonly atMs: number;
  readonly part?: OnlinePart | undefined;
  /** For `expiry-set`. */
  readonly untilMs?: number | undefined;
  /** An earlier request had this result. */
  readonly isRepeated?: boolean;
}

/** Whether the recipient can still open the message. */
export const isStillAccessible = (kind: ReceiptKind): boolean =>
  kind === 'read' || kind === 'unread' || kind === 'was-read' || kind === 'expiry-set';

/** Reports to the sender what happened to a message. */
export function receiptNotice(
  language: Language,
  receipt: ZonedReceipt & { readonly links?: RecallLinks | null },
): NoticeContent {
  const { kind, subject, recipient, sentAtMs, part, timeZone, links } = receipt;
  const t = noticeTexts(language);
  const isUnchanged = receipt.isRepeated === true && REMOVALS.has(kind);
  const { title, texts } = isUnchanged
    ? describeRepetition(language, receipt)
    : describeResult(language, receipt);
  const paragraphs = [
    ...texts,
    ...(part ? [t(`recallOffer.stays.${part}`)] : []),
    ...(isUnchanged || kind === 'was-gone' ? [t('receipt.recallEarlier')] : []),
    ...(REMOVALS.has(kind) ? [t('receipt.oneRecipient', { recipient })] : []),
    ...(RECALL_RESULTS.has(kind) ? [t('receipt.correction')] : []),
    ...(links ? [] : [t('receipt.closing')]),
  ];
  const time = formatZonedTime(sentAtMs, language, timeZone);
  const name =
    subject || (recipient && t('receipt.unnamedMessage', { recipient: sanitizeLine(recipient), time }));
  return {
    subject: name === '' ? title : layoutTexts(language)('subjectLine', { title, subject: name }),
    text: paragraphs.join('\n\n'),
    ...(links && { buttons: recallButtons(language, links, kind === 'unread' ? 'recall' : 'withdraw') }),
  };
}

type ZonedReceipt = Receipt & { readonly timeZone: string };

interface Description {
  readonly title: string;
  readonly texts: readonly string[];
}

function describeResult(language: Language, receipt: ZonedReceipt): Description {
  const { kind, part } = receipt;
  const t = noticeTexts(language);
  const params = toTextParams(language, receipt);
  if (part !== undefined && (kind === 'taken-back' || kind === 'withdrawn'))
    return {
      title: t(`receipt.partSubjects.${part}`),
      texts: [
        t(`receipt.partTexts.${part}`, params),
        ...(kind === 'withdrawn' ? [t('receipt.partWasOpened')] : []),
      ],
    };
  return {
    title: t(`receipt.subjects.${kind}`),
    texts: [
      t(part === 'pdf' && kind === 'ended' ? 'receipt.filesNotOpened' : `receipt.texts.${kind}`, params),
    ],
  };
}

/** Must not read like a second recall, because the sender may have meant another message. */
function describeRepetition(language: Language, receipt: ZonedReceipt): Description {
  const t = noticeTexts(language);
  if (receipt.part !== undefined || receipt.kind === 'withdrawn')
    return {
      title: t('receipt.unchangedSubject'),
      texts: [t('receipt.unchanged'), ...describeResult(language, receipt).texts],
    };
  return {
    title: t('receipt.alreadyRecalledSubject'),
    texts: [t('receipt.alreadyRecalled', toTextParams(language, receipt))],
  };
}

function toTextParams(language: Language, receipt: ZonedReceipt): Record<string, string> {
  const { kind, subject, recipient, sentAtMs, atMs, untilMs = atMs, timeZone } = receipt;
  return {
    quotedSubject: subject === '' ? '' : noticeTexts(language)('quotedSubject', { subject }),
    recipient,
    sentOn: formatDay(sentAtMs, language, timeZone),
    sentAt: formatZonedTime(sentAtMs, language, timeZone),
    time: formatZonedTime(kind === 'expiry-set' ? untilMs : atMs, language, timeZone),
  };
}
