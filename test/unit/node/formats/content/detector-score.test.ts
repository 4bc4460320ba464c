/** The evidence around a number adds up: spelling, labels, headings, neighbours and the rest of its column. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import {
  type ContentCounts,
  NUMBER_DETECTORS,
  type NumberDetector,
} from '#domain/policy/content/content-query.ts';
import { loadContentMatcher } from '#node/formats/content/load-matcher.ts';
import { validNumbers } from '#test/support/labelled-numbers.ts';

const SEED = 4711;
const MANUAL_PAGE = new URL('../../../../../docs/reference/content-inspection.md', import.meta.url);
const matcher = await loadContentMatcher({ words: [], patterns: [], detectors: NUMBER_DETECTORS });

function countMatches(text: string): ContentCounts {
  const scan = matcher.scan();
  scan.write(text);
  return scan.counts();
}

const toLines = (values: readonly string[], row: (value: string, index: number) => string): string =>
  `${values.map(row).join('\n')}\n`;
const inGroups = (value: string): string => value.replace(/(...)(...)/, '$1 $2 ');
const withTypo = (value: string): string => value.slice(0, -1) + ((Number(value.at(-1)) + 1) % 10);

describe('a single number', () => {
  const FOUND: Partial<Record<NumberDetector, string[]>> = {
    'payment-card': [
      'To pay the invoice: 4111 1111 1111 1111 exp 12/28 cvv 123',
      'for the booking: 4111 1111 1111 1111',
      'for the conference: 4111-1111-1111-1111',
      'Invoice: 4111111111111111 12/28',
      'Order 4111111111111111, CVV 123',
      'for this item 4111 1111 1111 1111 exp 12/28',
      '4111 1111 1111 1111 1228 123',
      'Visa 41111111 11111111',
      'Visa 4222222222222',
      'Name\tCard number\nJo\t4111111111111110',
      'My card is 6759 0000 0000',
      '{"creditCardNumber":"4111 111 111 111 111"}',
    ],
    'us-ssn': [
      'Employee: 536-90-4399',
      'SSN 536/90/4399',
      'SSN: 5.36904399E8',
      'Tel\tPart\tPrice\nnone\tbolt\t2\n\nStaff\n\nJo\t536-90-4399',
      `Name;SSN;Ward\n${'Al;;B\n'.repeat(80)}Jo;(536904399);B`,
      'SSN536904399 12/28',
      'The SSN for your office is 536904399',
      'Name\tJo\tPhone\tnone\nWard\tB\tSSN (if any)\t36904399',
    ],
    'uk-nhs': [
      'Our ref: 401 023 2137',
      'Jo Smith 1 Feb 1950 401 023 2137',
      'Jo Smith 401 023 2137 1950-02-01',
      'Hosp No/NHS No: R123456/4010232137',
      'NHS No/Ref: 4010232137/R123456',
      'N.H.S. No. 4010232137',
      'NHS no 4010 232 137',
      'NHS number\tWard\n40 10 23 21 37\tB',
      'Name\tPerson 1\tTelephone\tnone\nWard\tB\tNHS number (if known)\t4010232137',
      'Name\tTelephone\nJo\tnone\nNHS number of the child, 10 digits\t4010232137',
      'Jo Smith, DOB 01/02/1950, 4010232137',
      '<patientNhsNumber>4010232137</patientNhsNumber>',
      '<id value="4010232137" type="NHS"/>',
      'nhs_number_4010232137.pdf',
      'Name\tNHS number\nJo\t(401) 023-2137',
      'Name,NHS number\nJo,"4,010,232,137"',
      'Name,NHS number\nJo,4.010232137E+09',
      'Tel 401 555 0101\nFax 401 555 0102\nTel 401 555 0103\nFax 401 555 0104\n\nJo Smith 401 023 2137',
      'CHI: 010150 1234',
      'Name,CHI\nJo,101501234',
    ],
    'uk-nino': ['Employee: AB123456C', 'NINO AB 123 456 C'],
    'de-kvnr': ['KVNR A12 345 67 80', 'Rechnung A123456780, geb. 01.02.1950'],
    'nl-bsn': [
      'Geb.datum/BSN: 01-02-1950/111222333',
      'Geb.datum/BSN: 01-02-1950 / 111 22 23 33',
      'BSN 111 22 23 33',
      'BSN 111/222/333',
      'BSN 111,222,333',
      '111222333 is haar BSN',
    ],
    'ch-ahv': ['AHV 75 69 21 70 76 985', 'https://example.org/756.9217.0769.85'],
  };
  for (const [detector, texts] of Object.entries(FOUND))
    it(`counts as ${detector}`, () => {
      for (const text of texts) assert.deepEqual(countMatches(text), { [detector]: 1 }, text);
    });

  it('does not count with too little evidence', () => {
    for (const text of [
      'Our ref: 4010232137',
      'Bring your NHS card. Tel. 401 023 2137',
      'Name\tPhone\nJo\t401 023 2137',
      'https://www.nhs.uk/services/4010232137',
      'NHS England\n4010 232 137',
      'Bel 111222333. Vermeld uw BSN',
      'Tracking: 4111 1111 1111 1111',
      '4111.1111 1111.1111',
      '12.5,4111.1111\n1111.1111,13.5',
      '4111111111111110',
      '4111 1111 1111 1111 1228 4711',
      '2026 4111 1111 1111 1111',
      'NHS England\n(401) 023-2137',
      'The NHS spent £4,010,232,137',
      'Cards are sold out.\n4222222222222',
      'TIN 53-6904399',
      'SSN 1/15/2001 10:30',
    ])
      assert.deepEqual(countMatches(text), {}, text);
  });
});

describe('a column or list', () => {
  const NHS_NUMBERS = validNumbers('uk-nhs', SEED, 30);
  const RANDOM_NUMBERS = Array.from({ length: 3000 }, (_, n) =>
    String(7_000_000_000 + (Math.imul(n + 1, 0x9e3779b1) >>> 3)),
  );
  const LAYOUTS: Record<string, (value: string, index: number) => string> = {
    'one per line': (value) => value,
    'numbered lines': (value, index) => `${index + 1}. Jo Smith ${value} ward B`,
    'fixed width': (value, index) => `Jo Smith    ${value}    ${RANDOM_NUMBERS[index]}`,
    tabs: (value, index) => `Jo\t${value}\t${RANDOM_NUMBERS[index]}`,
    commas: (value, index) => `"Smith, Jo",${RANDOM_NUMBERS[index]},"${value}"`,
    semicolons: (value, index) => `${value};${RANDOM_NUMBERS[index]};late, again`,
    JSON: (value) => `{\n  "id": "${value}"\n},`,
  };
  for (const [name, row] of Object.entries(LAYOUTS)) {
    it(`of valid numbers counts from its first row without a label: ${name}`, () => {
      assert.deepEqual(countMatches(toLines(NHS_NUMBERS, row)), { 'uk-nhs': 30 });
    });

    it(`of random, sequential or repeated numbers does not count: ${name}`, () => {
      const sequential = RANDOM_NUMBERS.map((_, n) => String(4_010_232_137 + n));
      for (const values of [RANDOM_NUMBERS.toReversed(), sequential, NHS_NUMBERS.map(() => NHS_NUMBERS[0]!)])
        assert.deepEqual(countMatches(toLines(values, row)), {});
    });
  }

  it('counts even on one line, and only with at least four values', () => {
    assert.deepEqual(countMatches(NHS_NUMBERS.join(', ')), { 'uk-nhs': 30 });
    assert.deepEqual(countMatches(NHS_NUMBERS.slice(0, 4).join('\n')), { 'uk-nhs': 4 });
    assert.deepEqual(countMatches(NHS_NUMBERS.slice(0, 3).join('\n')), {});
  });

  it('counts despite empty cells, remarks, typos and a misleading heading', () => {
    const cells = NHS_NUMBERS.flatMap((value, index) =>
      index % 6 === 1 ? [withTypo(value), '', 'to follow'] : [value],
    );
    assert.deepEqual(countMatches(`Name\tTelephone\n${toLines(cells, (cell) => `Jo\t${cell}`)}`), {
      'uk-nhs': 25,
    });
  });

  it('counts numbers that have lost a leading zero, across windows', () => {
    const values = [...new Set(validNumbers('nl-bsn', SEED, 500))];
    const text = toLines(values, (value) => `${'Jansen '.repeat(30)};${Number(value)}`);
    assert.deepEqual(countMatches(text), { 'nl-bsn': values.length });
  });

  it('counts below another table whose numbers are random', () => {
    const text = toLines([...RANDOM_NUMBERS.slice(0, 200), ...NHS_NUMBERS], (value) => `Jo\t${value}`);
    assert.ok(countMatches(text)['uk-nhs']! >= 30);
  });

  it('of telephone numbers does not count, even beside a mention of the NHS', () => {
    const phones = [NHS_NUMBERS[0]!, ...RANDOM_NUMBERS];
    assert.deepEqual(countMatches(toLines(phones, (value) => `Jo\tExample NHS Trust\t${value}`)), {});
  });

  it('of invalid numbers does not hide a valid one in its distinctive spelling', () => {
    const values = [...NHS_NUMBERS.slice(0, 10).map(withTypo), '4010232137'];
    for (const row of ['', 'Jo\t'])
      assert.deepEqual(countMatches(toLines(values, (value) => row + inGroups(value))), { 'uk-nhs': 1 });
  });

  it('of plain Social Security numbers needs a label, because they have no check digit', () => {
    const rows = toLines(validNumbers('us-ssn', SEED, 30), (value) => `Jo\t${value}`);
    assert.deepEqual(countMatches(`Name\tID\n${rows}`), {});
    assert.deepEqual(countMatches(`Name\tSSN\n${rows}`), { 'us-ssn': 30 });
  });

  it('keeps its heading after a row that mentions a label in another cell', () => {
    for (const delimiter of ['\t', ',', ';'])
      for (const gap of ['', '\n']) {
        const rows = toLines(validNumbers('us-ssn', SEED, 30), (value) => `Jo|${value}|${'x'.repeat(400)}`);
        const text = `Name|SSN|Remark\n${gap}Al||SSN to follow by phone\n${rows}`.replaceAll('|', delimiter);
        assert.deepEqual(countMatches(text), { 'us-ssn': 30 }, JSON.stringify([delimiter, gap]));
      }
  });
});

it('the spellings that the manual lists count without a label', () => {
  const page = readFileSync(MANUAL_PAGE, 'utf8');
  for (const detector of NUMBER_DETECTORS.filter((name) => name !== 'iban')) {
    const row = page.split('\n').find((line) => line.startsWith(`| \`${detector}\` |`)) ?? '';
    const [, ...spellings] = [...row.matchAll(/`([^`]+)`/g)].map((match) => match[1]!);
    assert.ok(spellings.length > 0, detector);
    for (const text of spellings) assert.deepEqual(countMatches(text), { [detector]: 1 }, text);
  }
});
