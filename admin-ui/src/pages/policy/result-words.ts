/** What would become of a mail, in the reader's language; a result that is not known here is shown as the gateway wrote it. Pure. */
import type { TFunction } from 'i18next';

const PLAIN: Readonly<Record<string, string>> = {
  deleted: 'deleted',
  'passed on as it is': 'asItIs',
  'encrypted PDF': 'pdf',
  'encrypted PDF, its carrier signed': 'pdfSigned',
  'into the mailbox in webmail': 'mailbox',
  'opened and delivered': 'opened',
  'in clear': 'clear',
};

type Words = (match: RegExpExecArray, t: TFunction) => string;

const why = (word: string | undefined, t: TFunction): string => t(`failure.${word}`, word ?? '');
const method = (word: string | undefined, t: TFunction): string => t(`technology.${word}`, word ?? '');

const WITH_WORDS: readonly (readonly [RegExp, Words])[] = [
  [/^encrypted by (\w+)$/, (m, t) => t('dryRun.result.encrypted', { method: method(m[1], t) })],
  [/^encrypted by (\w+), signed$/, (m, t) => t('dryRun.result.encryptedSigned', { method: method(m[1], t) })],
  [/^signed by (\w+), not encrypted$/, (m, t) => t('dryRun.result.signed', { method: method(m[1], t) })],
];

function copyWords(copy: string, t: TFunction): string {
  const plain = PLAIN[copy];
  if (plain !== undefined) return t(`dryRun.result.${plain}`);
  for (const [pattern, words] of WITH_WORDS) {
    const match = pattern.exec(copy);
    if (match) return words(match, t);
  }
  const [, way] = /^(.+), its files by webmail$/.exec(copy) ?? [];
  return way === undefined ? copy : t('dryRun.result.linked', { result: copyWords(way, t) });
}

/** One part for each copy of the mail, or one for all. */
export function resultWords(result: string, t: TFunction): string {
  const [, end, reason] = /^(held|back to the sender): (.*)$/s.exec(result) ?? [];
  if (end === 'held') return t('dryRun.result.held', { why: why(reason, t) });
  if (end !== undefined) return t('dryRun.result.back', { why: why(reason, t) });
  return result
    .split('; ')
    .map((copy) => copyWords(copy, t))
    .join('; ');
}
