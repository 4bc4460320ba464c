/**
 * Finds the markers, such as `[EXTERNAL]` or `***SPAM***`, that a filter or mailing list added to the outer subject, so that
 * they are not lost when the protected subject replaces it.
 *
 * Anyone in transit can edit the outer subject. Under a valid signature, a marker therefore keeps only the words of a fixed
 * list, which can warn the reader but say nothing else.
 */
import { decodeEncodedWords, decodeLeniently } from '#domain/formats/mime/encoded-word.ts';
import { fieldsNamed, type Header } from '#domain/formats/mime/header.ts';
import { decodeSubjectLeniently, sanitizeLine } from '#domain/formats/mime/subject.ts';

export interface SubjectMarkers {
  readonly before: readonly string[];
  readonly after: readonly string[];
}

/** On each side of the subject. */
const MARKERS_MAX = 3;
const MARKER_CHARACTERS_MAX = 60;
/** No filter adds more than this at either end. */
const SEARCH_CHARACTERS = 500;

/** What clients write in place of a hidden subject. Those that contain another come first. */
const PLACEHOLDERS = ['[...]', '...', '…', 'Encrypted Message', 'p≡p', 'pEp'];

const WARNING_WORDS = new Set(
  (
    'ext external externally extern externe externer externes externo externa esterno esterna outside extérieur ' +
    'außerhalb buiten spam spamverdacht junk bulk graymail marketing newsletter werbung pourriel indésirable ongewenst ' +
    'phish phishing hameçonnage spoof spoofed spoofing fraud scam virus malware suspicious suspect suspected verdacht ' +
    'verdächtig caution warning achtung vorsicht warnung attention waarschuwing unverified untrusted unscanned unchecked'
  ).split(' '),
);
/** These accompany a warning word, as in `[Possible spam]` and `[Not virus scanned]`. */
const FILLER_WORDS = new Set(
  (
    'e mail email e-mail message sender source from possible possibly probable likely potential not scanned score ' +
    'absender nachricht von möglicher afzender bericht van mogelijk courriel expéditeur'
  ).split(' '),
);

/** Text in brackets or between asterisks, or else a single word with any colon after it. */
const CANDIDATE = /[[({<][^[\](){}<>]{1,200}[\])}>]|\*{1,5}[^*[\]]{1,60}\*{1,5}|[\p{L}-]+(?: ?:)?/gu;
/** A word, or a spam score. */
const WORD = /\p{L}+(?:-mail)?|(?<![\d.])\d{1,2}\.\d{1,2}(?![\d.])/giu;
/** A list tag or a filter's own label. It has no room for an address, a URL or a command with a value. */
const LABEL = /^(?:\[[\p{L}\p{N}][\p{L}\p{N} _.!?+-]{0,39}\]|\*{2,5}[\p{L}\p{N} _!?-]{1,40}\*{2,5})$/u;
/** A list puts its tag after these. */
const REPLY_PREFIXES = /^(?:\p{L}{1,4} ?: ?){1,10}/u;

/** `inner` is the protected header. `isSigned` means that a valid signature covers it. */
export function findSubjectMarkers(outer: Header, inner: Header, isSigned: boolean): SubjectMarkers | null {
  const received = decodeSubjectLeniently(outer);
  const subject = decodeSubjectLeniently(inner);
  if (received === subject) return null;
  const sent = [...readSentSubject(inner), subject, ...PLACEHOLDERS]
    .map((text) => text.replace(REPLY_PREFIXES, ''))
    .find((text) => text !== '' && received.includes(text));
  // If the subject as sent is unknown, a label may be the sender's own placeholder.
  const start = sent === undefined ? 0 : received.indexOf(sent);
  const end = sent === undefined ? received.length : start + sent.length;
  const read = (text: string): string[] => readMarkers(text, { allowsLabels: !isSigned });
  // The sender chooses HP-Outer, and must not be able to suppress a warning by claiming it.
  const claimed = sent !== undefined && subject.includes(sent) ? '' : received.slice(start, end);
  const before = [
    ...read(received.slice(0, Math.min(start, SEARCH_CHARACTERS))),
    ...readMarkers(claimed.slice(0, SEARCH_CHARACTERS), { allowsLabels: false }),
  ];
  const after = read(received.slice(end).slice(-SEARCH_CHARACTERS));
  if (before.length + after.length === 0) return null;
  // The outermost markers are those of the last filter, which is the recipient's own.
  return {
    before: [...new Set(before)].slice(0, MARKERS_MAX),
    after: [...new Set(after)].slice(-MARKERS_MAX),
  };
}

/** RFC 9788 §2.2 */
function readSentSubject(inner: Header): string[] {
  const field = fieldsNamed(inner, 'hp-outer').find(({ value }) => /^\s*subject\s*:/i.test(value));
  if (!field) return [];
  const value = field.value.slice(field.value.indexOf(':') + 1);
  return [sanitizeLine(decodeEncodedWords(value, decodeLeniently))];
}

function readMarkers(text: string, { allowsLabels }: { allowsLabels: boolean }): string[] {
  return [...text.matchAll(CANDIDATE)].flatMap(([candidate]) =>
    allowsLabels && LABEL.test(candidate) ? [candidate] : toWarning(candidate),
  );
}

const isWarning = (word: string): boolean => WARNING_WORDS.has(word.toLowerCase());
const isFiller = (word: string): boolean => FILLER_WORDS.has(word.toLowerCase());
const isScore = (word: string): boolean => /^\d/.test(word);

/** Keeps the form of a marker that has only known words, because the recipient's filters may match it. */
function toWarning(candidate: string): string[] {
  const words = candidate.match(WORD) ?? [];
  const warnings = new Set(words.filter(isWarning));
  if (warnings.size === 0) return [];
  const isPlain =
    words.every((word) => isScore(word) || isWarning(word) || isFiller(word)) &&
    candidate.length <= MARKER_CHARACTERS_MAX &&
    words.filter(isScore).length <= 1 &&
    /^[[\](){}<>*:=!?, -]*$/.test(candidate.replace(WORD, ''));
  if (isPlain) return [candidate];
  return [`[${[...warnings].slice(0, MARKERS_MAX).join(' ')}]`];
}
