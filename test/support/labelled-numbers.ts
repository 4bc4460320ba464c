/**
 * A seeded set of short texts, each labelled with the detector that should find its number, or with none. A language
 * model wrote and labelled the sentences; they are not real mail. Check digits are computed here, without the libraries
 * that the detectors use. Look-alikes have random digits, so some pass a check by chance.
 */
import type { NumberDetector } from '#domain/policy/content/content-query.ts';

export interface Sample {
  readonly text: string;
  readonly label: NumberDetector | null;
}

/** Returns an integer below the limit. */
type Random = (limit: number) => number;

function seededRandom(seed: number): Random {
  let state = seed;
  return (limit) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((state / 2 ** 32) * limit);
  };
}

const pick = <T>(random: Random, values: readonly T[]): T => values[random(values.length)]!;

/** `#` is a digit, `^` a digit other than 0, `@` a capital letter, and `~` a character of Base64. */
function fill(random: Random, mask: string): string {
  const capitals = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ';
  const sets: Record<string, string> = {
    '#': '0123456789',
    '^': '123456789',
    '@': capitals,
    '~': `${capitals}${capitals.toLowerCase()}0123456789+/`,
  };
  return mask.replace(/[#^@~]/g, (sign) => pick(random, [...sets[sign]!]));
}

const products = (digits: string, weights: readonly number[]): number[] =>
  [...digits].map((digit, at) => Number(digit) * weights[at % weights.length]!);
const sum = (values: number[]): number => values.reduce((all, value) => all + value, 0);
const crossSum = (values: number[]): number =>
  sum(values.map((value) => (value % 10) + Math.floor(value / 10)));
const withLuhn = (body: string): string =>
  body + ((10 - (crossSum(products([...body].reverse().join(''), [2, 1])) % 10)) % 10);
const withEan = (body: string): string => body + ((10 - (sum(products(body, [1, 3])) % 10)) % 10);
const lettersAsDigits = (text: string): string =>
  text.replace(/[A-Z]/, (letter) => String(letter.charCodeAt(0) - 64).padStart(2, '0'));

/** Draws again if the check digit would be 10. */
function withModulus11(draw: () => string, check: (body: string) => number): string {
  const body = draw();
  return check(body) < 10 ? body + check(body) : withModulus11(draw, check);
}

interface Kind {
  value(random: Random): string;
  /** The usual groups. */
  groups(value: string): number[];
  /** What stands between the groups, repeated by how common it is. */
  readonly separators: readonly string[];
  readonly names: readonly string[];
}

const SPACED = [' ', ' ', ' ', '', '', '\u00a0'];

const KINDS: Readonly<Record<NumberDetector, Kind>> = {
  iban: {
    value(random) {
      const account = fill(
        random,
        pick(random, [
          'DE^#################',
          'NLINGB##########',
          'GBNWBK##############',
          'CH00###############',
          'AT^###############',
        ]),
      );
      const country = account.slice(0, 2);
      const bban = account.slice(2);
      const number = BigInt(
        `${bban}${country}00`.replace(/[A-Z]/g, (character) => String(Number.parseInt(character, 36))),
      );
      return country + String(98n - (number % 97n)).padStart(2, '0') + bban;
    },
    groups: () => [4, 4, 4, 4, 4, 4],
    separators: [...SPACED, '-', '.'],
    names: ['IBAN', 'Konto', 'rekeningnummer', 'account'],
  },
  'payment-card': {
    value(random) {
      const start = pick(random, ['4', '4', '4', '51', '55', '2345', '37', '6011', '3530']);
      return withLuhn(fill(random, start.padEnd(start === '37' ? 14 : 15, '#')));
    },
    groups: (value) => (value.length === 15 ? [4, 6, 5] : [4, 4, 4, 4]),
    separators: [...SPACED, '-', '.'],
    names: ['card number', 'Kreditkarte', 'creditcardnummer', 'numéro de carte', 'CC'],
  },
  'us-ssn': {
    value: (random) => fill(random, `${pick(random, [...'0123457'])}#^#^###^`),
    groups: () => [3, 2, 4],
    separators: ['-', '-', '-', '-', '\u2011', '', '', ' '],
    names: ['SSN', 'Social Security number', 'SS#', 'social'],
  },
  'uk-nhs': {
    value: (random) =>
      withModulus11(
        () => fill(random, `${pick(random, [...'44667'])}########`),
        (body) => (11 - (sum(products(body, [10, 9, 8, 7, 6, 5, 4, 3, 2])) % 11)) % 11,
      ),
    groups: () => [3, 3, 4],
    separators: [...SPACED, '-'],
    names: ['NHS number', 'NHS No.', 'NHS', 'patient number'],
  },
  'uk-nino': {
    value: (random) =>
      fill(random, `${pick(random, ['AB', 'JK', 'NR', 'PX', 'SC', 'WL'])}######${pick(random, [...'ABCD'])}`),
    groups: () => [2, 2, 2, 2, 1],
    separators: SPACED,
    names: ['National Insurance number', 'NINO', 'NI No.'],
  },
  'de-kvnr': {
    value(random) {
      const body = fill(random, '@########');
      return body + (crossSum(products(lettersAsDigits(body), [1, 2])) % 10);
    },
    groups: () => [1, 3, 3, 3],
    separators: ['', '', '', '', '', ' '],
    names: ['Versichertennummer', 'KVNR', 'Vers.-Nr.', 'Krankenversichertennummer'],
  },
  'de-svnr': {
    value(random) {
      const body = fill(random, `${pick(random, ['12', '15', '26', '52', '65'])}1#0^##@##`);
      return body + (crossSum(products(lettersAsDigits(body), [2, 1, 2, 5, 7, 1, 2, 1, 2, 1, 2, 1])) % 10);
    },
    groups: () => [2, 6, 1, 3],
    separators: SPACED,
    names: ['Sozialversicherungsnummer', 'SV-Nummer', 'Rentenversicherungsnr.'],
  },
  'nl-bsn': {
    value: (random) =>
      withModulus11(
        () => fill(random, `${pick(random, [...'01123'])}^######`),
        (body) => sum(products(body, [9, 8, 7, 6, 5, 4, 3, 2])) % 11,
      ),
    groups: () => [4, 2, 3],
    separators: ['', '', '', '', '.', ' '],
    names: ['BSN', 'burgerservicenummer', 'BSN-nummer', 'sofinummer'],
  },
  'ch-ahv': {
    value: (random) => withEan(fill(random, '756#########')),
    groups: () => [3, 4, 4, 2],
    separators: ['.', '.', '.', '.', '', ' '],
    names: ['AHV-Nr.', 'AHV-Nummer', 'numéro AVS', 'Sozialversicherungsnummer'],
  },
};

/** `{name}` is what the number is called, `{n}` the number, and `{cell}` the number as a spreadsheet stores it. */
const WITH_NUMBER = [
  '{name}: {n}',
  'Dear Ms Okafor,\n\nas discussed, her {name} is {n}. Please confirm receipt.\n\nKind regards',
  'Guten Tag,\nanbei die Daten von Herrn Vogel (geb. 03.05.1961, {name} {n}).\nTel. 030 4471 2290',
  'Betreft: mw. De Wit, {name}: {n}, geboren 12-04-1958',
  '> Could you send me the {name}?\n\nSure, it is {n}.',
  '> > {name}\n> > {n}\n> > Thanks',
  'Name\tBorn\t{name}\tPhone\nA. Jansen\t1970-02-11\t{cell}\t0612345678',
  'name,{name},city\n"Meyer, Eva",{cell},Bern',
  'Name   {name}   Ward\nLee   {n}   4B',
  '{"id": 17, "{name}": "{n}"}',
  'The {name} that we have on file for the order, {n}, seems to be out of date.',
  'scan_{n}_{name}.pdf',
  // A reader can tell what these are, but nothing names them.
  'Here are the details of the new starter: Sam Patel, {n}, starting on Monday.',
  'Mw. Bakker ({n}) is gisteren opgenomen.',
];

const LOOK_ALIKES = [
  'Your order ^######## has been dispatched.',
  'Order number: 4###############',
  'Order 30#-#######-####### will arrive tomorrow.',
  'Ihre Bestellung Nr. @######### ist unterwegs.',
  'Rechnungsnummer R#########, Kundennummer ^########',
  'Factuurnummer: 2026#####, KvK ^#######, btw NL#########B01',
  'Invoice INV-2026-###### for EUR ^.###.###,##',
  'Part no. ^##-##-####, quantity ^#',
  'Tel: 4## ### ####',
  'Call us on +1 6## ### #### or (7##) ###-####.',
  'Phone +44 7### ######, fax 020 7### ####',
  'Telefon 0## ########, mobil +49 17# #######',
  'Bel 06-######## of 0031 6 ########',
  'Tracking: 9400 1### #### #### #### ##',
  'Parcel 1Z@@@###03########, or RR#########DE',
  'Sendungsnummer 003404##############',
  'Meeting on 1#.0^.2# at 1#:3#, moved from 2026-0^-1#.',
  'Logged at 17######## (17###########), build 20260^1#1#3#4#',
  'ISBN 978-3-###-#####-#, EAN 40###########',
  'https://shop.example/p/4###############?session=@#########&t=6#########',
  'Message-ID: <^########.4###############.JavaMail>',
  `${'~'.repeat(76)}\n${'~'.repeat(76)}`,
  'id ########-####-4###-8###-############',
  'x = 0.4###############, y = ^.#########',
  'Year\tQ1\tQ2\tQ3\tQ4\n2025\t4###\t^###\t^###\t^###',
  'Order\tCustomer\tPhone\n5###############\t@#########\t7## ### ####',
  'Join the meeting: ID 8## #### ####, passcode ######',
  'Please bring your NHS card. Questions? Tel. 0### ### ####',
  'Vermeld nooit uw BSN in een e-mail. Ons kenmerk: ^########',
  // These have the usual form, and nothing says what they are.
  'Jo Miller | Sales | 4## ### ####',
  'We have shipped 4############### today.',
  'Bitte geben Sie bei Rückfragen @######### an.',
  'Replace the seal with ^##-##-#### if it leaks.',
  'Voucher: 5### #### #### ####',
];

function groupDigits(value: string, groups: readonly number[], separator: string): string {
  let at = 0;
  const parts = groups.map((length) => {
    at += length;
    return value.slice(at - length, at);
  });
  return parts.filter((part) => part !== '').join(separator);
}

/** `perDetector` samples per detector, and nine times as many look-alikes. */
export function labelledNumbers(seed: number, perDetector: number): Sample[] {
  const random = seededRandom(seed);
  const numbers = Object.entries(KINDS).flatMap(([label, kind]) =>
    Array.from({ length: perDetector }, (): Sample => {
      const value = kind.value(random);
      const text = pick(random, WITH_NUMBER)
        .replace('{name}', pick(random, kind.names))
        .replace('{n}', groupDigits(value, kind.groups(value), pick(random, kind.separators)))
        .replace('{cell}', value.replace(/^0+/, ''));
      return { text, label: label as NumberDetector };
    }),
  );
  const lookAlikes = numbers.map((): Sample => {
    const isImei = random(LOOK_ALIKES.length) === 0; // It has the same check digit as a card.
    const text = isImei
      ? `Device ${withLuhn(fill(random, '35############'))}`
      : fill(random, pick(random, LOOK_ALIKES));
    return { text, label: null };
  });
  return [...numbers, ...lookAlikes];
}

/** Valid numbers of one kind, without separators. */
export function validNumbers(detector: NumberDetector, seed: number, count: number): string[] {
  const random = seededRandom(seed);
  return Array.from({ length: count }, () => KINDS[detector].value(random));
}
