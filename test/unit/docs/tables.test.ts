/** Checks the tables in docs/ as far as a program can: every row is complete, and every file they name exists. */
import assert from 'node:assert/strict';
import { existsSync, globSync, readdirSync, readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { PROCESS_NAMES } from '#node/host/supervisor/process-table.ts';
import { BENCHMARKS } from '#test/manual/bench/benchmarks.ts';
import { ciFiles, testFiles } from '#test/support/runner/suites.ts';
import { parseResults, RESULTS_FILE } from '../../../deploy/generate/benchmark-results.ts';

function readRows(file: string, columns: number): string[][] {
  const rows = readFileSync(file, 'utf8')
    .trimEnd()
    .split('\n')
    .map((line) => line.split('\t'));
  for (const row of rows) assert.equal(row.length, columns, `${file}: ${row[0]} has ${row.length} columns`);
  return rows;
}

describe('docs/development/features.tsv', () => {
  it('gives Yes, Partial or No for each feature once, with the test that proves it', () => {
    const rows = readRows('docs/development/features.tsv', 5);
    assert.equal(new Set(rows.map((r) => r[0])).size, rows.length);
    for (const [id, title, state, test, note] of rows) {
      assert.match(id ?? '', /^[A-Z]\d+$/);
      assert.ok(title, `${id}: a title says what it is`);
      assert.match(state ?? '', /^(Yes|Partial|No)$/, id);
      if (state !== 'No') assert.ok(test && existsSync(test), `${id}: ${test}`);
      if (state !== 'Yes') assert.ok(note, `${id}: a note says what is missing`);
    }
  });

  it('starts the note with "Untested with" wherever a feature was tested against a stand-in', () => {
    for (const [id, , , , note = ''] of readRows('docs/development/features.tsv', 5))
      if (/stand-in|stood in|simulated|scripted|untested|not (?:been )?tested/i.test(note))
        assert.match(note, /^Untested with [^.]+\. /, id);
  });

  it('has a test that CI runs in every area', () => {
    const inCi = new Set(testFiles(['test/unit/', 'test/smoke/', ...ciFiles()]));
    const areas = Map.groupBy(readRows('docs/development/features.tsv', 5), ([id = '']) => id.charAt(0));
    const untested = [...areas].filter(([, rows]) => !rows.some(([, , , test = '']) => inCi.has(test)));
    assert.deepEqual(
      untested.map(([area]) => area),
      [],
    );
  });
});

describe('docs/development/rfc.tsv', () => {
  it('names files that exist', () => {
    for (const [rfc, state, file] of readRows('docs/development/rfc.tsv', 4)) {
      assert.match(state ?? '', /^(Yes|Partial|No)$/, rfc);
      if (state !== 'No') assert.ok(file && existsSync(file), `RFC ${rfc}: ${file}`);
    }
  });
});

describe('docs/development/benchmarks.md', () => {
  it('describes every measurement that a benchmark reports', () => {
    const named = readFileSync('docs/development/benchmarks.md', 'utf8').matchAll(/^\| ([PR\d, ]+) \| `/gm);
    const ids = new Set([...named].flatMap((row) => row[1]!.split(', ')));
    for (const file of readdirSync('test/manual/bench'))
      for (const [id] of readFileSync(`test/manual/bench/${file}`, 'utf8').matchAll(/\b[PR]\d+\b/g))
        assert.ok(ids.has(id), `${file}: ${id}`);
  });
});

describe('docs/development/benchmarks.tsv', () => {
  const results = parseResults(readFileSync(RESULTS_FILE, 'utf8'));

  it('gives the benchmark, commit and date of every row', () => {
    for (const { benchmark, measure, commit, date } of results) {
      assert.ok(benchmark in BENCHMARKS, benchmark);
      assert.match(`${commit} ${date}`, /^[0-9a-f]{9,} \d{4}-\d\d-\d\d$/, measure);
    }
  });

  it('has every value within its range', () => {
    for (const { measure, value, min, max } of results)
      assert.ok(Number(min || value) <= Number(value) && Number(value) <= Number(max || value), measure);
  });
});

describe('docs/development/dependencies.md', () => {
  it('has a row for every direct dependency, and none for removed ones', () => {
    const text = readFileSync('docs/development/dependencies.md', 'utf8');
    const listed = [...text.matchAll(/^\| `([^`]+)` \|/gm)].map((m) => m[1] as string);
    const names = ['package.json', 'admin-ui/package.json'].flatMap((file) => {
      const json = JSON.parse(readFileSync(file, 'utf8')) as Record<string, Record<string, string>>;
      return ['dependencies', 'devDependencies', 'optionalDependencies'].flatMap((kind) =>
        Object.keys(json[kind] ?? {}),
      );
    });
    assert.deepEqual([...new Set(listed)].sort(), [...new Set(names)].sort());
  });
});

describe('docs/development/code-layout.md', () => {
  it('lists only paths that exist in the folder of their row', () => {
    const [index = ''] = readFileSync('docs/development/code-layout.md', 'utf8').split('## Source tree');
    const paths = [...index.matchAll(/^\| `([^`]+)` \|(.+)/gm)].flatMap(([, folder, topics = '']) =>
      [...topics.matchAll(/`([^`]+(?:\.tsx?|\.json|\/))`/g)].map(([, path]) => `${folder}${path}`),
    );
    assert.ok(paths.length > 100);
    assert.deepEqual(
      paths.filter((path) => !existsSync(path)),
      [],
    );
  });
});

describe('docs/development/adr', () => {
  it('numbers its records without gaps or duplicates', () => {
    const numbers = readdirSync('docs/development/adr')
      .sort()
      .map((name) => Number(name.slice(0, 4)));
    assert.deepEqual(
      numbers,
      numbers.map((_, i) => i + 1),
    );
  });
});

describe('ARCHITECTURE.md', () => {
  it('has a row for each process in its table of processes', () => {
    const [, table = ''] = readFileSync('ARCHITECTURE.md', 'utf8').split('| Process | Untrusted input |');
    const documented = [...(table.split('\n\n')[0] ?? '').matchAll(/^\| `(\w+)` \|/gm)].map(
      ([, name]) => name,
    );
    assert.deepEqual(documented.sort(), [...PROCESS_NAMES].sort());
  });
});

it('links every page of the manual from its index', () => {
  const index = readFileSync('docs/index.md', 'utf8');
  const pages = globSync('*/*.md', { cwd: 'docs' });
  assert.ok(pages.length > 0);
  assert.deepEqual(
    pages.filter((page) => !index.includes(`](${page})`)),
    [],
  );
});
