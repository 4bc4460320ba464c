/**
 * The formats and labels of each kind of number. The expressions have a bounded length, so JavaScript's
 * own matcher runs them in linear time.
 */
import type { NumberDetector } from './content-query.ts';
import type { Evidence } from './detector-score.ts';

/** Check digits and number ranges, most of which come from libraries. Values are in upper case, without separators. */
export interface NumberChecks {
  ibanLength(country: string): number | null;
  readonly isValid: Readonly<Record<NumberDetector, (value: string) => boolean>>;
}

export type ContextKind = keyof typeof CONTEXT_LABELS;

interface IrregularSpelling {
  readonly pattern: RegExp;
  /** The digits in its first run of groups. */
  readonly digitsMin: number;
}

export interface DetectorForm {
  /** The regular spellings. Like `irregular`, it is tried where a group of digits, or the letters before it, begin. */
  readonly candidate: RegExp;
  /** The lengths that the first group of digits has in these spellings. */
  readonly firstGroups: readonly number[];
  /** The number of letters before it. */
  readonly letters: number;
  /** The number's characters in any groups. This is tried only in a text that has a label. */
  readonly irregular?: IrregularSpelling;
  /** The evidence that a number gains by passing its checks. */
  readonly validity: Evidence;
  /** Whether a series of these numbers differs from a series of random ones. */
  readonly hasCheckDigit: boolean;
  /** The first that matches applies. */
  readonly spellings: readonly (readonly [RegExp, Evidence])[];
  /** A shorter value has lost leading zeros in a spreadsheet. */
  readonly length?: number;
  /** Tested before the check digit. */
  readonly range?: RegExp;
  readonly labels: readonly string[];
  /** The words that support a number if they are close to it, such as a date of birth. */
  readonly neighbour?: ContextKind;
  /** The numbers that are written in the same way. */
  readonly lookAlikes: readonly ContextKind[];
}

/** Between two groups: punctuation, spaces, the border of a table cell, or a line break, also in a quoted reply. */
export const GROUP_SEPARATOR = String.raw`(?: ?[.\-] ?|[ \t]{1,3}| ?-?\n[> ]{0,6})`;

/** Writes out counted digits, as `\d\d\d\d` for `\d{4}`. V8 runs that several times faster than a counted loop. */
const unrollDigits = (source: string): string =>
  source.replace(/\\d\{(\d+)(?:,(\d+))?\}/g, (_, min: string, max: string = min) =>
    '\\d'.repeat(Number(min)).concat(max === min ? '' : `\\d{0,${Number(max) - Number(min)}}`),
  );

const grouped = (...sizes: number[]): string => sizes.map((n) => String.raw`\d{${n}}`).join(GROUP_SEPARATOR);
/** One digit in each box of a form. */
const boxed = (length: number): string =>
  String.raw`\d(?=[ \t]\d[ \t])(?<!\d[ \t]\d)(?:[ \t]\d){${length - 1}}(?![ \t]\d\b)`;
/** An underscore may touch a number, as in a file name. */
const anyOf = (...forms: string[]): RegExp =>
  new RegExp(String.raw`(?<![A-Za-z\d])(?:${unrollDigits(forms.join('|'))})(?![A-Za-z\d])`, 'y');
/** As a spreadsheet exports a number that it took for an amount: `4,010,232,137` or `4.010232137E+09`. */
const asAmount = (length: number): string =>
  String.raw`(?<!\d,)\d{${((length - 1) % 3) + 1}}(?:,\d{3}){${Math.floor((length - 1) / 3)}}(?![,.]\d)|` +
  String.raw`\d\.\d{${length - 2},${length - 1}}[Ee]\+?0?${length - 1}`;
/** Amounts, and the brackets of a telephone number. */
const MISFORMATTED = [/[,)Ee]/, 'irregularGroups'] as const;
const lengths = (min: number, max: number): number[] =>
  Array.from({ length: max - min + 1 }, (_, n) => min + n);

const ANY_SEPARATOR = '(?:[ ./-]| [ ./-] ?)';
const moreDigits = (count: number): string => String.raw`(?:${ANY_SEPARATOR}?\d){${count}}`;
const irregular = (digitsMin: number, source: string): IrregularSpelling => ({
  pattern: new RegExp(source, 'y'),
  digitsMin,
});

/**
 * A whole run of groups that does not begin with a date. A label may touch it, as in `BSN123456782`. A slash either
 * divides its groups, or separates it from another number.
 */
function anyGroups(min: number, max: number, lookahead = ''): IrregularSpelling {
  const run = (separator: string): string =>
    String.raw`(?<!\d${separator})\d(?:${separator}?\d){${min - 1},${max - 1}}(?![A-Za-z]|(?:${separator}|:)?\d)`;
  const touchingLabel = String.raw`(?<=[A-Za-z])\d{${min},${max}}(?![A-Za-z\d])`;
  const notDate = String.raw`(?!\d\d?[./-]\d\d?[./-](?:19|20)\d\d\b)`;
  return irregular(
    min,
    `${lookahead}${notDate}(?:${touchingLabel}|${run('(?:[ .-]| [ .-] ?)')}|${run(ANY_SEPARATOR)})`,
  );
}

const CARD_ISSUERS = [
  String.raw`4(?:\d{12}|\d{15}|\d{18})`, // Visa
  String.raw`(?:5[1-5]\d\d|222[1-9]|22[3-9]\d|2[3-6]\d\d|27[01]\d|2720)\d{12}`, // Mastercard
  String.raw`3[47]\d{13}`, // American Express
  String.raw`(?:30[0-5]|3[689]\d)\d{11}(?:\d\d)?`, // Diners Club
  String.raw`35(?:2[89]|[3-8]\d)\d{12}`, // JCB
  String.raw`(?:6011|64[4-9]\d|6[25]\d\d)\d{12}(?:\d{3})?`, // Discover, UnionPay
  String.raw`(?:50(?:18|20|38)|5893|6304|6759|676[1-3])\d{8,15}`, // Maestro
];

const splitLabels = (text: string): string[] => text.split(/,\s+/);

export const DETECTOR_FORMS: Readonly<Record<NumberDetector, DetectorForm>> = {
  // Only the start: the country determines the length.
  iban: {
    candidate: /(?<=(?<![A-Za-z\d])(?:IBAN)?)[A-Za-z]{2} ?\d\d/y,
    firstGroups: lengths(2, 31),
    letters: 2,
    validity: 'structure',
    hasCheckDigit: true,
    spellings: [[/^/, 'unmistakableSpelling']],
    labels: [],
    lookAlikes: [],
  },
  'payment-card': {
    firstGroups: [1, 4, ...lengths(14, 19)],
    letters: 0,
    candidate: anyOf(
      String.raw`\d{14,19}`,
      String.raw`${grouped(4, 4, 4, 4)}(?:[ \-]\d{3})?`,
      String.raw`${grouped(4, 6)}${GROUP_SEPARATOR}\d{4,5}`,
      grouped(4, 4, 4, 3),
      boxed(16),
    ),
    // Cards of 12 or 13 digits are rare, and product codes of that length are not.
    irregular: anyGroups(12, 19),
    validity: 'structure',
    hasCheckDigit: true,
    spellings: [
      [/^\d+$/, 'usualSpelling'],
      [/^\d{4}\.\d{4}\s+-?\d{4}\.\d{4}\b/, 'irregularGroups'], // Two decimals, such as coordinates.
      [/^\d{4}(?:[ .-]{1,3}\d+)*(?: ?-?\n[> ]*\d+(?:[ .-]\d+)*)?$/, 'distinctiveSpelling'],
    ],
    range: new RegExp(`^(?:${CARD_ISSUERS.join('|')})$`),
    labels:
      splitLabels(`card, cards, cardholder, *creditcard*, *cardnum*, *cardno, ccnum*, cc number, cc no, pan, visa, mastercard,
      amex, american express, maestro, *kreditkarte*, karte, kartennummer, kartennr, kaart, kaartnummer, carte, cb`),
    neighbour: 'card-detail',
    lookAlikes: ['product'],
  },
  // Nearly nine in ten random numbers are in its range, so neither a series nor a neighbour tells it from other numbers.
  'us-ssn': {
    firstGroups: [1, 3, 7, 8, 9],
    letters: 0,
    candidate: anyOf(grouped(3, 2, 4), String.raw`\d{7,9}`, boxed(9), asAmount(9)),
    // Not an employer identification number, which shares the label "TIN".
    irregular: anyGroups(9, 9, String.raw`(?!\d\d-\d{7})`),
    validity: 'rangeOnly',
    hasCheckDigit: false,
    spellings: [[/^\d{3}-\d\d-\d{4}$/, 'distinctiveSpelling'], MISFORMATTED],
    length: 9,
    range: /^(?!000|666|9)\d\d\d(?!00)\d\d(?!0000)/,
    labels:
      splitLabels(`*ssn, *ssnnum*, ssno, s s n, *socialsecurity*, ssns, ss, social security, social sec, soc sec,
      socsec*, taxpayer id*, tin`),
    lookAlikes: ['telephone', 'product'],
  },
  // Also the Scottish CHI number, which begins with the date of birth and may therefore lose a zero.
  'uk-nhs': {
    firstGroups: [1, 3, 9, 10],
    letters: 0,
    candidate: anyOf(
      grouped(3, 3, 4),
      String.raw`\d{10}`,
      String.raw`[1-9](?:0[1-9]|1[0-2])\d{6}`,
      boxed(10),
      asAmount(10),
      String.raw`(?<=\()\d{3}\) ?\d{3}[ -]\d{4}`,
    ),
    irregular: anyGroups(10, 10),
    validity: 'checkDigit',
    hasCheckDigit: true,
    // With hyphens, or outside the ranges of England and Wales, it is more likely a North American telephone number.
    spellings: [[/^[467]\d\d \d{3} \d{4}$/, 'distinctiveSpelling'], MISFORMATTED],
    length: 10,
    range: /^(?!(\d)\1{9})/,
    labels:
      splitLabels(`*nhs, n h s, *nhsno, *nhsnum*, *nhsid, national health service, chi, chino, *chinumber, community health index,
      h c number, h c no, hcn`),
    neighbour: 'person',
    lookAlikes: ['telephone'],
  },
  'uk-nino': {
    firstGroups: [2, 6],
    letters: 2,
    candidate: anyOf(
      String.raw`[A-Za-z]{2}${GROUP_SEPARATOR}?(?:\d{6}|${grouped(2, 2, 2)})(?:${GROUP_SEPARATOR}?[A-D]|[a-d]| [b-d])?`,
    ),
    irregular: irregular(6, String.raw`\b[A-Za-z]{2}${moreDigits(6)}${ANY_SEPARATOR}?[A-Da-d]\b`),
    validity: 'structure',
    hasCheckDigit: false,
    spellings: [[/^[A-Z]{2}[\d -]+[A-D]$/, 'distinctiveSpelling']],
    // Words that are not a prefix, as in "on 12.03.24".
    range: /^(?!(?:ON|AT|BY|TO|NO|AM|AN|OP|LE|OR|AS|NR)\d{6}$)/,
    labels: splitLabels('nino, national insurance, *nationalinsurance*, ni number, ninumber, ni no, ni, n i'),
    lookAlikes: ['product'],
  },
  'de-kvnr': {
    firstGroups: [1, 3, 9],
    letters: 1,
    candidate: anyOf(String.raw`[A-Za-z][ \-]?(?:\d{9}|${grouped(3, 3, 3)}|${boxed(9)})`),
    irregular: irregular(9, String.raw`\b[A-Za-z]${moreDigits(9)}(?![A-Za-z\d])`),
    validity: 'structure',
    hasCheckDigit: true,
    spellings: [[/^[A-Z]\d{9}$/, 'usualSpelling']],
    labels:
      splitLabels(`*kvnr, kv nr, kv nummer, *versichertennummer*, *versichertennr, versicherten nr, versicherten id,
      versichertenid, vers nr, krankenversicherung*, krankenkasse*, egk, gesundheitskarte, health insurance`),
    neighbour: 'person',
    lookAlikes: ['product'],
  },
  'de-svnr': {
    firstGroups: [2, 8],
    letters: 0,
    candidate: anyOf(
      String.raw`\d\d(?:${GROUP_SEPARATOR}|/)?\d{6}(?:${GROUP_SEPARATOR}|/)?[A-Za-z](?:${GROUP_SEPARATOR}|/)?\d\d ?\d`,
    ),
    irregular: irregular(
      8,
      String.raw`\d${moreDigits(7)}${ANY_SEPARATOR}?[A-Za-z]${moreDigits(3)}(?![A-Za-z\d])`,
    ),
    validity: 'structure',
    hasCheckDigit: true,
    spellings: [[/[A-Z]/, 'distinctiveSpelling']],
    labels:
      splitLabels(`*svnr, sv nr, sv nummer, svnummer, rvnr, rv nr, rv nummer, vsnr, sozialversicherung*, rentenversicherung*,
      versicherungsnummer, social security`),
    neighbour: 'person',
    lookAlikes: ['product'],
  },
  'nl-bsn': {
    firstGroups: [1, 3, 4, 8, 9],
    letters: 0,
    candidate: anyOf(String.raw`\d{8,9}`, grouped(4, 2, 3), grouped(3, 3, 3), boxed(9), asAmount(9)),
    irregular: anyGroups(8, 9),
    validity: 'checkDigit',
    hasCheckDigit: true,
    spellings: [[/^\d{4}\.\d\d\.\d{3}$/, 'distinctiveSpelling'], MISFORMATTED],
    length: 9,
    range: /^(?!00)/,
    labels:
      splitLabels(`*bsn, b s n, bsns, *bsnnummer, *bsnnr, *burgerservicen*, burger service nummer, sofinummer, sofi,
      citizen service number`),
    neighbour: 'person',
    lookAlikes: ['telephone'],
  },
  'ch-ahv': {
    firstGroups: lengths(3, 13),
    letters: 0,
    candidate: anyOf(String.raw`756(?:${GROUP_SEPARATOR}?\d){10}`),
    irregular: anyGroups(13, 13, '(?=7)'),
    validity: 'structure',
    hasCheckDigit: true,
    spellings: [
      [/^756\.\d{4}\.\d{4}\.\d\d$/, 'unmistakableSpelling'],
      [/^756[ .-]\d{4}[ .-]\d{4}[ .-]\d\d$/, 'distinctiveSpelling'],
      [/^\d+$/, 'usualSpelling'],
    ],
    labels:
      splitLabels(`ahv, ahvn, *ahvnr, *ahvnummer, avs, navs, oasi, sozialversicherung*, versichertennummer,
      social security`),
    neighbour: 'person',
    lookAlikes: ['product'],
  },
};

/** The words, in English, German, Dutch and French, that name other numbers or that accompany a detector's number. */
export const CONTEXT_LABELS = {
  telephone:
    splitLabels(`tel, telephone, phone, mobile, mob, cell, fax, call, call us on, call me on, call me at, office, direct,
    *telefon*, telefax, mobil, handy, telefoon*, mobiel, portable, meeting, conference, webinar, passcode, access code,
    besprechung*, konferenz*, kenncode, vergadering*, réunion`),
  product:
    splitLabels(`tracking, serial, s n, imei, ean, gtin, isbn, sku, part, item, article, model, batch, lot, sendung*,
    artikel*, serien*, zending*, suivi`),
  other:
    splitLabels(`order, po, invoice, inv, ref, reference, ticket, case, parcel, shipment, consignment, booking, transaction,
    customer, contract, employee, amount, total, bestell*, auftrag*, rechnung*, paket*, kunden*, vorgang*, beleg*, vertrag*,
    personalnummer, betrag, referenz*, bestel*, ordern*, factu*, klant*, pakket*, kenmerk, referentie*, bedrag, kvk, rsin,
    btw, commande, colis, client, montant, siren, siret, ownerapptid`),
  person:
    splitLabels(`dob, d o b, date of birth, birth date, birthdate, dateofbirth, born, patient*, geb, geboren, geburtsdatum,
    geboortedatum, date de naissance, né le, née le`),
  'card-detail':
    splitLabels(`exp, expiry, expires, expiration, valid thru, cvv, cvc, cv2, security code, gültig bis, ablaufdatum,
    prüfnummer, geldig tot, vervaldatum, cryptogramme`),
} as const;
