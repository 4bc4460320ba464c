/** docs/reference/configuration.md is written by hand, and must agree with the schema of `sealgate.yaml`. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { it } from 'node:test';
import { z } from 'zod';
import { parseQuantity } from '#domain/kernel/text/quantity.ts';
import { ENTRY_NAMES } from '#node/platform/config/declared-settings.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';

const reference = readFileSync('docs/reference/configuration.md', 'utf8');

/** A row can describe several keys, and then lists their defaults in the same order. */
const documented = [...reference.matchAll(/^\| Key \| Default .*\n.*\n((?:\|.*\n)+)/gm)]
  .flatMap(([, rows = '']) => rows.trimEnd().split('\n'))
  .flatMap((row) => {
    const [, keyCell = '', defaultCell = ''] = row.replaceAll('`', '').split(/ ?\| /);
    const keys = keyCell.replaceAll('[]', '').split(', ');
    const [defaults = ''] = defaultCell.split(';');
    return keys.map((key, index) => ({
      key,
      text: keys.length === 1 ? defaults : (defaults.split(', ')[index] ?? defaults),
    }));
  });

function findSchema(
  schema: z.core.$ZodType | undefined,
  path: readonly string[],
): z.core.$ZodType | undefined {
  const [key, ...rest] = path;
  if (schema === undefined || key === undefined) return schema;
  const { def } = (schema as z.core.$ZodTypes)._zod;
  if ('innerType' in def) return findSchema(def.innerType, path);
  if (def.type === 'array') return findSchema(def.element, path);
  return def.type === 'object' ? findSchema(def.shape[key], rest) : undefined;
}

it('describes every setting', () => {
  const isDescribed = (name: string): boolean =>
    documented.some(({ key }) => `${key}.`.startsWith(`${name}.`));
  assert.deepEqual(
    ENTRY_NAMES.filter((name) => !isDescribed(name)),
    ['hsm'], // Its section links to the guide that describes it.
  );
});

it('describes only settings that exist', () => {
  assert.deepEqual(
    documented.filter(({ key }) => !findSchema(settingsSchema, key.split('.'))),
    [],
  );
});

it('states the same default as the schema for every scalar setting', () => {
  const checked = documented.flatMap(({ key, text }) => {
    const path = key.split('.');
    const schema = findSchema(settingsSchema, path);
    const value = schema && z.safeParse(schema, undefined).data;
    if (value === undefined || value === '' || typeof value === 'object') return [];
    return { key, actual: String(value), written: String(parseQuantity(path.at(-1) ?? '', text) ?? text) };
  });
  assert.ok(checked.length > 50);
  assert.deepEqual(
    checked.filter(({ actual, written }) => actual !== written),
    [],
  );
});
