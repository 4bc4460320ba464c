/**
 * Recognises the message that Outlook sends to external recipients when a user recalls a message. It names the original
 * only by its subject, without prefixes such as `Re:`. Pure.
 */
import { firstValue, type Header } from '#domain/formats/mime/header.ts';

/** The recall's own prefix, such as `Recall:`, in any language. */
const PREFIX = /^[^:：]{1,30}[:：]\s*/u;
const RECALL_PREFIX = /^(?:recall|rückruf|intrekken|terughalen|rappel(?:er)?)\s*:/iu;
/** As in `Ann Lee would like to recall the message, "Invoice".` */
const RECALL_SENTENCE =
  /^.{0,150}(?:would like to recall|möchte die Nachricht .*zurückrufen|wil het bericht.*intrekken|(?:souhaite|voudrait) rappeler)/iu;
/** Outlook treats any word of up to three letters before a colon as a prefix, such as `SV:` or `VAT:`. */
const REPLY_PREFIXES = /^(?:(?:\p{L}{1,3}|antw|doorst)\s*:\s*)+/iu;

/** The part of a subject that a message and its recall have in common. */
export const subjectTopic = (subject: string): string =>
  subject.normalize('NFC').replace(/\s+/g, ' ').trim().replace(REPLY_PREFIXES, '').toLowerCase();

/**
 * The topic of the recalled message, or null for any other message. A prefix alone proves nothing: "Rückruf" also
 * asks for a phone call, and "Rappel" is a reminder.
 */
export function findRecalledTopic(header: Header, subject: string, getText: () => string): string | null {
  // In every language, Exchange writes the class of the recalled item into this field.
  const isMarked = /^IPM\./i.test(firstValue(header, 'x-callingtelephonenumber') ?? '');
  const isRecall = isMarked || (RECALL_PREFIX.test(subject.normalize('NFC')) && hasRecallSentence(getText()));
  return isRecall ? subjectTopic(subject.replace(PREFIX, '')) : null;
}

const hasRecallSentence = (text: string): boolean =>
  RECALL_SENTENCE.test(text.trimStart().slice(0, 1500).normalize('NFC').replace(/\s+/g, ' '));
