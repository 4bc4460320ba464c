/** Finds diagnosis codes of ICD-10 and its German and American modifications. Rooms, parts and sections look the same, so context decides. */

import { DiagnosisLabels } from './diagnosis-labels.ts';
import { ICD_CATEGORIES } from './icd-categories.ts';
import type { Search } from './text-windows.ts';

/** A category, then a subcategory with or without its dot. The letters may also be the German suffixes. */
const CODE =
  /([A-Z] ?\d[\dAB]|[a-z]\d\d(?=\.\d))(?<![\p{L}\d_#@=&%\\]\1)(?:(\.)(\d[\dA-Z]{0,4}|X[\dX][\dX][ADS]|A\d?|-)|(\d[\dX]{0,2}[\dA-Z]?|[GVZA]))?(?![\p{L}\d_@%=]|[.:]\d|\.[a-z]{2,4}\b)/gu;
/** The neighbours of a code without a dot. Encoded data is full of look-alikes between other punctuation. */
const DELIMITED = /^[\s([,;:|"'^>/].*[\s)\],;:|"'^<.†*!+/]$/;
/** German invoices and letters add the certainty (G for confirmed) and the side to a code. */
const CONFIRMED = /^[A-Z]\d\d\.(?:\d\d?|-)[†*!+]? ?(?:[RLB] ?)?G(?: ?[RLB])?(?![\p{L}\d-]|\.\S)/u;
/** What directly precedes another kind of code. */
const OTHER_LABEL =
  /(?:\b(?:rooms?|hall|gate|stand|booth|suite|building|sections?|clause|annex|appendix|table|figure|fig|item|parts?|model|type|version|release|rev|build|firmware|cells?|error|fault|vitamine?|vit|form|rule|standard|abschnitt|kapitel|anlage|anhang|tabelle|abb|pos|teil|modell|typ|zelle|halle|gebäude|kamer|zaal|versie|salle|din|iso|ansi|astm)|raum|zimmer|saal|fehler(?:code)?|artikel)(?:[ .-]{1,2}(?:no|nr|number|nummer|code))?[ .:#(]{0,3}$/i;
/** Words and endings that are common in the titles of the classification. */
const DISEASE =
  /itis\b|itide|osis\b|(?:thr|ler|ten|chr|ibr|sych|eur|rrh|omb|por|oli|yk)ose\b|[aä]e?mi[ae]\b|[ck]ar[cz]ino|neoplas|neubildung|s[yi]ndro+m|disorder|disease|(?:angst|anpassungs|belastungs|persönlichkeits|schlaf|ess|panik|e )störung|stoornis|krankheit|erkrankung|ziekte|maladie|depressi[ev]|diabet|hyperten|hyperton|insuffi[zs]i|fra[ck]tur|infe[ck]ti|infar[ck]t|asthma|schizo|pneumon|demen[tz]|epilep|migr[aä]i?ne|pathie|opathy|algi[ae]\b|schmerz|\bpain\b|cancer|tumou?r|adipositas|obesity|anxiety/i;

const TRAILING_LABEL = /^[^\n\d]{0,24}\b(?:ICD|CIM)[ -]?10/;
/** Versions, rooms on the lower floors and appendices, which also stand in parentheses. */
const COMMON_NUMBERING = /^(?:[ABR]|.0|.{3}\.\d{3})/;

const TITLE_CHARS_MAX = 60;
/** How far to look before a code for `OTHER_LABEL`, and after it for `CONFIRMED`. */
const OTHER_LABEL_CHARS_MAX = 24;
const SUFFIX_CHARS_MAX = 8;

export function createIcdSearch(onFound: (code: string) => void): Search {
  const labels = new DiagnosisLabels();
  return (window) => {
    const { text, from, to } = window;
    CODE.lastIndex = from;
    const first = CODE.exec(text);
    if (first === null && to === text.length) return;
    labels.open(window);
    for (let match = first; match !== null && match.index < to; match = CODE.exec(text)) {
      const code = readDiagnosis(text, match, labels);
      if (code !== null) onFound(code);
    }
    labels.advanceTo(to);
  };
}

/** Advances `labels` to a match of `CODE`. Returns the code in its normal form, or null if it is not a diagnosis. */
function readDiagnosis(text: string, match: RegExpExecArray, labels: DiagnosisLabels): string | null {
  const [written, rawCategory = '', dot, subcategory = '', undotted = ''] = match;
  const category = rawCategory.replace(' ', '').toUpperCase();
  if (!ICD_CATEGORIES.has(category)) return null;
  const start = match.index;
  const end = start + written.length;
  labels.advanceTo(start);
  const isDotted = dot !== undefined;
  if (!isDotted && !DELIMITED.test(text.slice(start - 1, end + 1))) return null;
  const isUsual = written.startsWith(category); // In upper case, and without a space.
  const needsExplicit = /^\d/.test(undotted) || !(isUsual || isDotted);
  const isDiagnosis =
    labels.covers(start, { isDotted, needsExplicit }) ||
    (isUsual && TRAILING_LABEL.test(text.slice(end, end + TITLE_CHARS_MAX))) ||
    (isUsual && isDotted && isSelfEvident(text, start, end));
  if (!isDiagnosis) return null;
  if (OTHER_LABEL.test(text.slice(Math.max(0, start - OTHER_LABEL_CHARS_MAX), start))) return null;
  labels.markListed(start, end);
  return category + (subcategory + undotted).replace(/-|[A-Z]+$/g, '');
}

/** Whether a code with a dot needs no label: it has the German suffix, follows a word in parentheses, or is beside a disease. */
function isSelfEvident(text: string, start: number, end: number): boolean {
  if (CONFIRMED.test(text.slice(start, end + SUFFIX_CHARS_MAX))) return true;
  const before = text.slice(Math.max(0, start - TITLE_CHARS_MAX), start);
  const after = text.slice(end, end + TITLE_CHARS_MAX).split('\n', 1)[0]!;
  // V to Y are external causes, which never stand alone, while `V10.2` is a common version number.
  if (/[V-Y]/.test(text[start]!)) return false;
  const isInParentheses = /\p{L}{4} [([]$/u.test(before) && /^[†*!+]?(?: ?[GVZARLB]){0,2}[)\]]/.test(after);
  if (isInParentheses && !COMMON_NUMBERING.test(text.slice(start, end))) return true;
  return DISEASE.test(`${before.slice(before.lastIndexOf('\n') + 1)} ${after}`);
}
