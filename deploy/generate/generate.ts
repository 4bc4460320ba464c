/**
 * Rewrites the generated files that are committed: `npm run generate -- [--check] [FILE…]`.
 *
 * With `--check`, it writes nothing, and fails if a file is out of date.
 */
import { globSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parseArgs } from 'node:util';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';

/** The text of a file, or the text of every file of a folder, by name. */
type Output = string | ReadonlyMap<string, string>;

/** Each generator is imported when its turn comes, because it may import a file generated before it. */
const GENERATORS: Readonly<Record<string, () => Promise<Output>>> = {
  'node/admin/server/answer-schemas.json': async () =>
    (await import('./answer-schemas.ts')).generateResponseSchemas(),
  'admin-ui/src/api/input-bounds.ts': async () => (await import('./input-bounds.ts')).generateInputBounds(),
  'test/support/fixtures/role-matrix.tsv': async () =>
    (await import('./role-matrix.ts')).generateRoleMatrix(),
  'docs/reference/alerts.md': async () =>
    (await import('./alert-reference.ts')).generateAlertReference('docs/reference/alerts.md'),
  'docs/reference/metrics.md': async () =>
    (await import('./metric-reference.ts')).generateMetricReference('docs/reference/metrics.md'),
  'docs/reference/configuration.md': async () =>
    (await import('./setting-reference.ts')).generateSettingReference('docs/reference/configuration.md'),
  'admin-ui/src/pages/system/settings/declared-settings.ts': async () =>
    (await import('./setting-forms.ts')).generateSettingForms(),
  'docs/reference/setting-matrix.md': async () =>
    (await import('./setting-matrix.ts')).generateSettingMatrix(),
  'docs/reference/cli.md': async () => (await import('./cli-reference.ts')).generateCliIndex(),
  'docs/reference/cli': async () => (await import('./cli-reference.ts')).generateCliPages(),
  'docs/reference/features.md': async () => (await import('./feature-list.ts')).generateFeatureList(),
  'docs/reference/performance.md': async () =>
    (await import('./performance-figures.ts')).insertFigures('docs/reference/performance.md'),
  'README.md': async () => (await import('./performance-figures.ts')).insertFigures('README.md'),
  'docs/operations/sizing.md': async () =>
    (await import('./performance-figures.ts')).insertFigures('docs/operations/sizing.md'),
};

/** What each file should contain. null marks a file in a generated folder that should not exist. */
function expectedFiles(path: string, output: Output): Map<string, string | null> {
  if (typeof output === 'string') return new Map([[path, output]]);
  const names = [...globSync('*', { cwd: path }), ...output.keys()];
  return new Map(names.map((name) => [join(path, name), output.get(name) ?? null]));
}

const { values: options, positionals } = parseArgs({
  options: { check: { type: 'boolean' } },
  allowPositionals: true,
});

for (const path of positionals.length > 0 ? positionals : Object.keys(GENERATORS)) {
  const generate = GENERATORS[path];
  if (generate === undefined) {
    console.error(`${path} is not a generated file. These are: ${Object.keys(GENERATORS).join(', ')}`);
    process.exit(2);
  }
  for (const [file, text] of expectedFiles(path, await generate())) {
    if (text === readTextIfExists(file)) continue;
    if (options.check) {
      console.error(`${file} is out of date. Run: npm run generate`);
      process.exitCode = 1;
    } else if (text === null) {
      rmSync(file);
      console.log(`Removed ${file}`);
    } else {
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(file, text);
      console.log(`Updated ${file}`);
    }
  }
}
