/** Words, patterns and detectors find what a reader would, however the text is chunked, in linear time. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { compileNamedLists } from '#domain/policy/conditions/named-lists.ts';
import { contentQueryProblems, resolveContentQuery } from '#domain/policy/conditions/raw-content-query.ts';
import {
  COUNT_MAX,
  type ContentCounts,
  type ContentQuery,
  DETECTORS,
  type Detector,
} from '#domain/policy/content/content-query.ts';
import { loadContentMatcher } from '#node/formats/content/load-matcher.ts';

const SEED = 4711;
const NO_LISTS = compileNamedLists(undefined);
const resolveQuery = (written: Parameters<typeof resolveContentQuery>[0]): ContentQuery =>
  resolveContentQuery(written, NO_LISTS);

async function countMatches(query: ContentQuery, ...chunks: string[]): Promise<ContentCounts> {
  const scan = (await loadContentMatcher(query)).scan();
  for (const chunk of chunks) scan.write(chunk);
  return scan.counts();
}

describe('words', () => {
  const CASES: [entry: string, found: string[], notFound: string[]][] = [
    [
      'diagnosis',
      [
        'DIAGNOSIS:',
        'diag\u00adnosis',
        'dia\u200bgnosis',
        'diag-\r\n> nosis',
        'di-\nag-\nnosis',
        'diagnosis¹',
      ],
      ['misdiagnosis', 'diagnosisx', 'diag nosis', 'diag-nosis'],
    ],
    [
      'discharge letter',
      [
        'Discharge\r\n> letter',
        'discharge_letter2026.pdf',
        'discharge\u00a0 letter',
        'dis-\ncharge-\nletter',
      ],
      ['discharge letters', 'discharge the letter'],
    ],
    ['Überweisung', ['U\u0308BERWEISUNG', 'Ueberweisung', 'uberweisung'], ['Überweisungen']],
    ['Bußgeld', ['BUSSGELD', 'BUẞGELD'], ['Busgeld']],
    ['confidential', ['conﬁdential', 'ｃｏｎｆｉｄｅｎｔｉａｌ', '𝐜𝐨𝐧𝐟𝐢𝐝𝐞𝐧𝐭𝐢𝐚𝐥', 'Confidential™'], []],
    ["compte rendu d'hôpital", ['COMPTE-RENDU D’HOPITAL'], []],
    ['diagnos*', ['diagnosed', 'diagnos'], ['undiagnosed']],
    ['*befund', ['Laborbefund', 'Befund'], ['befunden']],
    ['*arztbrief*', ['Facharztbriefe'], ['Arzt Brief']],
    ['διάγνωσης', ['ΔΙΑΓΝΩΣΗΣ'], []],
    ['диагноз', ['ДИАГНОЗ.'], ['диагнозы']],
    ['診断', ['医師の診断書です'], ['診察']],
    ['ICD-10', ['ICD10', 'icd 10'], ['ICD-100']],
  ];
  for (const [entry, found, notFound] of CASES) {
    it(`match the variants of "${entry}", and not similar words`, async () => {
      const query = resolveQuery({ words: [entry] });
      for (const text of found) assert.deepEqual(await countMatches(query, text), { words: 1 }, text);
      for (const text of notFound) assert.deepEqual(await countMatches(query, text), {}, text);
    });
  }

  it('count each entry once, under its list', async () => {
    const lists = compileNamedLists({
      health: ['biopsy', 'Biopsy', 'Ärztin', 'Aerztin', '/PAT-\\d+/'],
      unused: ['the'],
    });
    const query = resolveContentQuery({ words: ['list:health', 'tumour'] }, lists);
    const text = 'The biopsy, the BIOPSY, the tumour; Aerztin; PAT-1 and PAT-2';
    assert.deepEqual(await countMatches(query, text), { words: 1, 'list:health': 4 });
  });

  it('are found as a plain search finds them, however they overlap', async () => {
    const word = fc.stringMatching(/^[ab]{1,3}( [ab]{1,2})?$/);
    const entry = fc
      .tuple(fc.constantFrom('', '*'), word, fc.constantFrom('', '*'))
      .map((parts) => parts.join(''));
    const property = fc.property(
      fc.uniqueArray(entry, { minLength: 1 }),
      fc.array(word, { maxLength: 5 }),
      async (words, parts) => {
        const text = parts.join(' ');
        const expected = words.filter((word) => ` ${text} `.includes(` ${word} `.replace(/ \*|\* /g, '')));
        assert.equal((await countMatches(resolveQuery({ words }), text)).words ?? 0, expected.length);
      },
    );
    await fc.assert(property, { seed: SEED, numRuns: 300 });
  });

  it('are still found once the cache of transitions is full', async () => {
    const words = Array.from({ length: 900 }, (_, n) => `${n} ${'abcdefghij'.repeat(5)}`);
    const matcher = await loadContentMatcher(resolveQuery({ words }));
    for (const attempt of ['cold', 'warm']) {
      const scan = matcher.scan();
      scan.write(words.join(', '));
      assert.deepEqual(scan.counts(), { words: words.length }, attempt);
    }
  });
});

describe('patterns', () => {
  const CASES: [description: string, pattern: string, text: string, count: number][] = [
    ['an ID in several spellings', '/PAT-\\d{7}/', 'PAT-1234567, pat-1234567, PAT\u20117654321, PAT-123', 2],
    ['numbers of any length', '/\\d+/', '12 123 1234 123', 3],
    ['adjacent groups of digits', '/\\d{3}/', '123456', 2],
    ['digits between word boundaries', '/\\b\\d{3}\\b/', '1234 567', 1],
    ['whole lines', '/^Name: .+$/', 'Name: Ann\r\nName: Bob\r\nMy Name: Cy\r\nName: Ann', 2],
    ['texts with the same ending', '/[a-z]+@x/', 'ann@x joann@x', 2],
    ['characters outside the BMP', '/😀+a/', '😀a 😀😀a 😀a', 2],
    ['a very long text', '/BEGIN[^!]*END/', `BEGIN${' x'.repeat(50_000)}END`, 1],
  ];
  for (const [description, pattern, text, count] of CASES) {
    it(`count the distinct matches of ${description}`, async () => {
      assert.deepEqual(await countMatches(resolveQuery({ patterns: [pattern] }), text), {
        'pattern:1': count,
      });
    });
  }

  it('match wherever JavaScript matches', async () => {
    const part = fc.constantFrom(...'a b+ a?b [ab]{2} . \\s \\W (a|bb) \\ba b\\b ^a b$ .*b'.split(' '));
    const source = fc.array(part, { minLength: 1, maxLength: 4 }).map((parts) => parts.join(''));
    const text = fc.string({ unit: fc.constantFrom(...'aAb \n😀'), maxLength: 10 });
    const property = fc.property(source, text, async (pattern, characters) => {
      const found = await countMatches(resolveQuery({ patterns: [`/${pattern}/`] }), characters);
      assert.equal('pattern:1' in found, new RegExp(pattern, 'imu').test(characters));
    });
    await fc.assert(property, { seed: SEED, numRuns: 1000 });
  });

  it('stop counting at the limit', async () => {
    const text = Array.from({ length: 3 * COUNT_MAX }, (_, n) => n).join(' ');
    assert.deepEqual(await countMatches(resolveQuery({ patterns: ['/\\d+/'] }), text), {
      'pattern:1': COUNT_MAX,
    });
  });
});

describe('detectors', () => {
  // The numbers are the issuers' published examples and test numbers.
  const CASES: [Detector, found: string[], notFound: string[]][] = [
    [
      'iban',
      [
        'DE89 3704 0044 0532 0130 00 BIC COBADEFF',
        'IBANDE89370400440532013000',
        'nl91abna0417164300',
        'FR14 2004 1010 0505\r\n> 0001 3M02 606',
        'BE68\u00a05390\u00a00754\u00a07034',
        'MT84 MALT 0110 0001 2345 MTLC AST0 01S',
        'NO93 8601 1117 947',
      ],
      ['DE88 3704 0044 0532 0130 00', 'DE893704004405320130001'],
    ],
    [
      'payment-card',
      [
        'pay the invoice with 4111 1111 1111 1111 12/29',
        '4111 1111 1111 1111 123',
        '5555-5555-5555-4444',
        '3782 822463 10005',
        '2223003122003222',
        '4111 1111\n1111 1111',
        'Card\t4111\t1111\t1111\t1111',
      ],
      [
        '4111 1111 1111 1112',
        'Order no. 4111111111111111',
        '0.4111111111111111',
        'https://example.org/a/4111111111111111',
        '9400 4111 1111 1111 1111 00',
        '490154203237518',
        '4111\t1111\t1111\t1111',
      ],
    ],
    [
      'us-ssn',
      [
        '536-90-4399',
        'SSN: 536904399',
        'social security number is 536 90 4399',
        'Name,SSN\n"Lee, Ann",36904399',
      ],
      ['536904399', '666-90-4399', '536-90-0000', 'Part 536-90-4399', '12-536-90-4399'],
    ],
    [
      'uk-nhs',
      ['401 023 2137', 'NHS No: 9434765919', '943-476-5919 (NHS number)'],
      ['4010232137', 'Tel: 401 023 2137', '+1 401 023 2137', 'NHS 401 023 2138'],
    ],
    [
      'uk-nino',
      ['AB 12 34 56 C', 'AB123456C', 'NI number ab123456'],
      ['QQ123456C', 'AB123456', 'NINO sent on 12.03.24'],
    ],
    [
      'de-kvnr',
      ['A123456780', 'Versichertennummer: a 123 456 780'],
      ['A123456781', 'Rechnungsnummer A123456780'],
    ],
    ['de-svnr', ['15 070649 C 103', '15070649C103'], ['15070649C104']],
    [
      'nl-bsn',
      [
        'BSN 111222333',
        'BSN111222333',
        '1112.22.333',
        'BSN\t1\t1\t1\t2\t2\t2\t3\t3\t3',
        'Naam\tBSN\nJan\t12345672',
      ],
      ['111222333', 'BSN 111222334', 'Uw BSN ontbreekt. Factuurnummer: 111222333'],
    ],
    ['ch-ahv', ['756.9217.0769.85', '7569217076985'], ['756.9217.0769.84', 'EAN 7569217076985']],
  ];
  for (const [detector, found, notFound] of CASES) {
    it(`find ${detector} numbers, and not similar ones`, async () => {
      const query = resolveQuery({ detectors: [detector] });
      for (const text of found) assert.deepEqual(await countMatches(query, text), { [detector]: 1 }, text);
      for (const text of notFound) assert.deepEqual(await countMatches(query, text), {}, text);
    });
  }

  it('count one number in several spellings once', async () => {
    const text = 'DE89 3704 0044 0532 0130 00 or de89370400440532013000';
    assert.deepEqual(await countMatches(resolveQuery({ detectors: DETECTORS }), text), { iban: 1 });
  });

  it('apply a heading to its own column, to the end of a long table', async () => {
    const rows = 'Jan;;;bellen\nPiet;;;telefoon\n'.repeat(10_000);
    const text = `Naam;Dossier;BSN;Notitie\n${rows}Els;123456782;111222333;\n`;
    assert.deepEqual(await countMatches(resolveQuery({ detectors: ['nl-bsn'] }), text), { 'nl-bsn': 1 });
  });
});

describe('a scan', () => {
  const QUERY = resolveQuery({
    words: ['Überweisung folgt'],
    patterns: ['/PAT-\\d+/'],
    detectors: DETECTORS,
  });
  const HITS = ' U\u0308ber\u00ad\r\nweisung folgt PAT-1234567 BSN: 111222333, DE89 3704 0044 0532 0130 00 ';
  const EXPECTED = { words: 1, 'pattern:1': 1, 'nl-bsn': 1, iban: 1 };

  it('counts a match once, wherever a chunk or a window ends', async () => {
    const matcher = await loadContentMatcher(QUERY);
    // The two borders are the end of the scanner's first window, and a point shortly before it.
    for (const border of [32_768 - 256, 32_768]) {
      for (let shift = 0; shift <= HITS.length; shift += 1) {
        const scan = matcher.scan();
        scan.write('.'.repeat(border - shift) + HITS.slice(0, shift));
        scan.write(HITS.slice(shift) + '.'.repeat(1000));
        assert.deepEqual(scan.counts(), EXPECTED, `${border} - ${shift}`);
      }
    }
    assert.deepEqual(await countMatches(QUERY, ...HITS), EXPECTED);
  });

  it('finds no match across two texts, and does not count a value that an earlier scan found', async () => {
    const matcher = await loadContentMatcher(QUERY);
    const first = matcher.scan();
    for (const text of ['Überweisung', 'folgt PAT-1234567', 'PAT-1234567 BSN', '111222333']) {
      first.write(text);
      first.end();
    }
    assert.deepEqual(first.counts(), { 'pattern:1': 1 });
    const second = matcher.scan(JSON.parse(JSON.stringify(first.found())));
    second.write(HITS);
    assert.deepEqual(second.counts(), { words: 1, 'nl-bsn': 1, iban: 1 });
  });

  it('is not disturbed by another scan with the same matcher', async () => {
    const matcher = await loadContentMatcher(QUERY);
    const scans = [matcher.scan(), matcher.scan(), matcher.scan()];
    const padding = '.'.repeat(40_000);
    for (const chunks of [
      [HITS, padding, padding],
      [padding, padding, padding],
      [padding, HITS, padding],
    ])
      for (const [i, scan] of scans.entries()) scan.write(chunks[i]);
    assert.deepEqual(
      scans.map((scan) => scan.counts()),
      [EXPECTED, EXPECTED, {}],
    );
  });

  it('stays fast on hostile text', async () => {
    const query = { ...QUERY, patterns: ['/a*a*a*a*b/', '/a|a.*b/'] };
    const begin = process.cpuUsage();
    for (const unit of ['a', '1 ', '4111 ', 'DE11 ', 'a-\n', '\u0301\u0323', 'SSN,', '\u00ad '])
      await countMatches(query, unit.repeat(200_000 / unit.length));
    // Quadratic time would take minutes.
    const cpuSeconds = process.cpuUsage(begin).user / 1_000_000;
    assert.ok(cpuSeconds < 15, `${cpuSeconds} s`);
  });
});

describe('a written query', () => {
  it('is refused if a part of it could never match, or would always match', () => {
    const lists = compileNamedLists({ terms: ['fine', 'a*b'] });
    const written = {
      words: ['list:missing', 'list:terms', '*'],
      patterns: ['PAT', '/\\d*/', '/(?=a)/', '/a+/'],
    };
    assert.deepEqual(contentQueryProblems(written, lists), [
      '*: a word needs a letter or a digit',
      { code: 'problem.unknownList', params: { name: 'missing' } },
      "list 'terms': a*b: * is allowed only at the start or the end",
      'PAT: write a pattern between slashes, such as /PAT-\\d{7}/',
      '/\\d*/: a pattern must not match an empty text',
      '/(?=a)/: look-around and back references are not allowed',
    ]);
  });

  it('is refused if a word is a pattern with flags or without slashes', () => {
    for (const word of [
      '/PAT-\\d{7}/i',
      '/secret/gi',
      'PAT-\\d{7}',
      'PAT-\\d+',
      'PAT-[0-9]+',
      '\\bsecret\\b',
    ])
      assert.deepEqual(contentQueryProblems({ words: [word] }, NO_LISTS), [
        `${word}: write a pattern between slashes, such as /PAT-\\d{7}/`,
      ]);
    const words = ['/PAT-\\d{7}/', '[secure]', 'and/or', 'C++', 'S:\\data\\ward', '/srv/files', '[e-mail]'];
    assert.deepEqual(contentQueryProblems({ words }, NO_LISTS), []);
  });
});
