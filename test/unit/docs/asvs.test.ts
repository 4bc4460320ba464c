/** Checks that docs/security/asvs.tsv is complete and names existing files, and that the sources avoid what it says they avoid. */
import assert from 'node:assert/strict';
import { existsSync, globSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { describe, it } from 'node:test';
import { z } from 'zod';
import { ADMIN_PROCEDURES } from '#node/admin/server/admin-router.ts';

/** The number of requirements in version 5.0.0, by level. */
const REQUIREMENTS = { 1: 70, 2: 183 };

const LEVEL_COLUMN = 1;
const STATE_COLUMN = 3;

const UI = 'admin-ui/src/**/*.{ts,tsx}';

const rows = readFileSync('docs/security/asvs.tsv', 'utf8')
  .split('\n')
  .filter(Boolean)
  .map((line) => line.split('\t'));

const countByColumn = (column: number): Record<string, number> =>
  Object.fromEntries([...Map.groupBy(rows, (row) => row[column])].map(([key, group]) => [key, group.length]));

const listFilesMatching = (files: string, pattern: RegExp): string[] => {
  const paths = globSync(files);
  assert.ok(paths.length > 0, files);
  return paths.filter((file) => pattern.test(readFileSync(file, 'utf8')));
};

describe('docs/security/asvs.tsv', () => {
  it('lists each level 1 and 2 requirement once, with a file for each Yes and a note for all others', () => {
    assert.deepEqual(countByColumn(LEVEL_COLUMN), REQUIREMENTS);
    assert.equal(new Set(rows.map(([id]) => id)).size, rows.length);
    for (const row of rows) {
      const [id = '', , title, state = '', file, note] = row;
      assert.equal(row.length, 6, id);
      assert.match(id, /^V\d+\.\d+\.\d+$/);
      assert.match(state, /^(Yes|Partial|No|Does not apply)$/, id);
      assert.ok(title && (state === 'Yes' ? file : note), id);
      if (file) assert.ok(existsSync(file), `${id}: ${file}`);
    }
  });

  it('matches the counts in docs/security/asvs.md', () => {
    const text = readFileSync('docs/security/asvs.md', 'utf8');
    for (const [state, count] of Object.entries(countByColumn(STATE_COLUMN)))
      assert.ok(text.includes(`| ${state} | ${count} |`), `${state}: ${count}`);
  });
});

describe('the sources', () => {
  it('write no raw HTML into the admin UI', () => {
    const rawHtml = /dangerouslySetInnerHTML|innerHTML|outerHTML|insertAdjacentHTML|document\.write/;
    assert.deepEqual(listFilesMatching(UI, rawHtml), []);
  });

  it('evaluate no strings as code, and start no shell', () => {
    const codeExecution =
      /\beval\(|new Function\(|shell: true|\b(exec|execSync)\b.*from 'node:child_process'/;
    assert.deepEqual(
      listFilesMatching('{node,domain,projections,admin-ui/src}/**/*.{ts,tsx}', codeExecution),
      [],
    );
  });

  it('mask password fields, and do not block pasting', () => {
    const unmasked =
      /<Text(?:Input|Field)\b(?![^>]*type="password")[^>]*field\('(?:password|secret|secretKey)'\)/;
    assert.deepEqual(listFilesMatching(UI, unmasked), []);
    assert.deepEqual(listFilesMatching(UI, /onPaste|'paste'/), []);
  });

  it('navigate by script, and use the storage of the browser, only in the reviewed places', () => {
    const uiFilesMatching = (pattern: RegExp): string[] =>
      listFilesMatching(UI, pattern)
        .map((file) => basename(file))
        .sort();
    assert.deepEqual(uiFilesMatching(/location\.(?:assign|replace|href =)|window\.open/), [
      'point-in-time-dialog.tsx',
      'provider-redirect.ts',
      'search-dialog.tsx',
      'sign-in-page.tsx',
    ]);
    assert.deepEqual(uiFilesMatching(/localStorage|sessionStorage|indexedDB|document\.cookie/), [
      'browser-key.ts',
      'languages.ts',
      'missing-file.ts',
      'provider-redirect.ts',
      'theme.tsx',
      'unsaved-edits.ts',
    ]);
  });

  it('put no value into the text of a log message, or into the name of a download', () => {
    assert.deepEqual(
      listFilesMatching(
        'node/{admin,history,privacy}/**/*.ts',
        /\blog\.\w+\([^;]*`[^`;]*\$\{[^`;]*`,?\s*\);/,
      ),
      [],
    );
    assert.deepEqual(
      listFilesMatching('node/admin/**/*.ts', /'content-disposition'(?!, `[^$]*\$\{day\}[^$]*`)/),
      [],
    );
  });

  it('give numeric inputs a range', () => {
    const unbounded = new Set<string>();
    for (const { name, input } of ADMIN_PROCEDURES) {
      const schema = z.toJSONSchema(input ?? z.null(), { io: 'input', unrepresentable: 'any' });
      JSON.stringify(schema, (field, part) => {
        const limit = part?.maximum ?? part?.exclusiveMaximum ?? part?.const ?? part?.enum;
        if (['number', 'integer'].includes(part?.type) && limit === undefined)
          unbounded.add(`${name} ${field}`);
        return part;
      });
    }
    assert.deepEqual([...unbounded], ['publicRoots.update modifiedAtMs']); // A file's time, which may have a fraction.
  });

  it('do not use Math.random in the admin server or in authentication', () => {
    assert.deepEqual(
      listFilesMatching('node/{admin/server,admin/features,platform/auth}/**/*.ts', /Math\.random/),
      [],
    );
  });
});
