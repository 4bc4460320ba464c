/**
 * Rewrites the generated files that are committed: `npm run generate -- [--check] [FILE…]`.
 *
 * With `--check`, it writes nothing, and fails if a file is out of date.
 */
import { writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';

/** Each generator is imported when its turn comes, because it may import a file generated before it. */
const GENERATORS: Readonly<Record<string, () => Promise<string>>> = {
  'node/admin/server/answer-schemas.json': async () =>
    (await import('./answer-schemas.ts')).generateResponseSchemas(),
  'admin-ui/src/api/input-bounds.ts': async () => (await import('./input-bounds.ts')).generateInputBounds(),
  'docs/reference/role-matrix.md': async () => (await import('./role-matrix.ts')).generateRoleMatrix(),
  'admin-ui/src/pages/system/settings/declared-settings.ts': async () =>
    (await import('./setting-forms.ts')).generateSettingForms(),
  'docs/reference/setting-matrix.md': async () =>
    (await import('./setting-matrix.ts')).generateSettingMatrix(),
  'docs/reference/cli.md': async () => (await import('./cli-reference.ts')).generateCliReference(),
};

const { values: options, positionals } = parseArgs({
  options: { check: { type: 'boolean' } },
  allowPositionals: true,
});

for (const file of positionals.length > 0 ? positionals : Object.keys(GENERATORS)) {
  const generate = GENERATORS[file];
  if (generate === undefined) {
    console.error(`${file} is not a generated file. These are: ${Object.keys(GENERATORS).join(', ')}`);
    process.exit(2);
  }
  const text = await generate();
  if (text === readTextIfExists(file)) continue;
  if (options.check) {
    console.error(`${file} is out of date. Run: npm run generate`);
    process.exitCode = 1;
  } else {
    writeFileSync(file, text);
    console.log(`Updated ${file}`);
  }
}
