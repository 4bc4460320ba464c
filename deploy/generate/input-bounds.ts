/**
 * Generates the bounds and choices that the admin UI takes from the procedures' input schemas, so that neither zod nor
 * server code reaches the browser. It includes only the paths that the UI names, such as `INPUTS.tokens.make.days`.
 */
import { globSync, readFileSync } from 'node:fs';
import { z } from 'zod';
import { ADMIN_PROCEDURES } from '#node/admin/server/admin-router.ts';
import { NAME_LENGTHS } from '#node/admin/server/api/name-input.ts';

type Schema = z.core.JSONSchema.JSONSchema;

/** What a field accepts: one of some choices, or limits that are named like the props of an input. */
type Bounds = readonly unknown[] | Readonly<Record<string, number>>;

/** The fields of an object that have bounds, or contain some. */
class FieldTree extends Map<string, FieldTree | Bounds> {}

const UI_SOURCES = 'admin-ui/src/**/*.{ts,tsx}';
const REFERENCE = /\bINPUTS((?:\s*\.\w+)+)/g;

function toJsonSchema(input: z.ZodType): Schema {
  return z.toJSONSchema(input, {
    io: 'input',
    unrepresentable: 'any',
    override({ zodSchema, jsonSchema }) {
      for (const check of zodSchema._zod.def.checks ?? []) Object.assign(jsonSchema, NAME_LENGTHS.get(check));
    },
  });
}

/** The members of a union, without null. */
function alternatives(schema: Schema): Schema[] {
  const members = schema.anyOf ?? schema.oneOf;
  if (members) return members.flatMap(alternatives);
  return schema.type === 'null' ? [] : [schema];
}

const isSchema = (value: unknown): value is Schema => typeof value === 'object' && !Array.isArray(value);

function extractLimits(schema: Schema): Bounds | undefined {
  const { minimum: min, maximum: max, minLength = 0, maxLength, maxItems } = schema;
  // Whether a field may be empty is the form's concern, and zod limits every integer to the safe range.
  const entries = Object.entries({
    min,
    max,
    minLength: minLength > 1 ? minLength : undefined,
    maxLength,
    maxItems,
  })
    .filter((entry): entry is [string, number] => entry[1] !== undefined)
    .filter(([, limit]) => Math.abs(limit) < Number.MAX_SAFE_INTEGER);
  return entries.length > 0 ? Object.fromEntries(entries) : undefined;
}

/** A list of objects or choices stands for its items. Any other union of values has no single set of bounds. */
function describeSchema(schema: Schema): FieldTree | Bounds | undefined {
  const members = alternatives(schema);
  const [first] = members;
  if (first === undefined) return undefined;
  if (members.every((member) => member.enum || member.const !== undefined))
    return members.flatMap((member) => member.enum ?? [member.const]);
  if (members.every((member) => member.properties)) return describeObjects(members);
  if (members.length > 1) return undefined;
  const items = isSchema(first.items) ? describeSchema(first.items) : undefined;
  return items instanceof FieldTree || Array.isArray(items) ? items : extractLimits(first);
}

function describeObjects(members: readonly Schema[]): FieldTree {
  const tree = new FieldTree();
  for (const name of new Set(members.flatMap(({ properties = {} }) => Object.keys(properties)))) {
    const field = describeSchema({
      anyOf: members.map(({ properties }) => properties?.[name]).filter(isSchema),
    });
    if (field !== undefined) tree.set(name, field);
  }
  return tree;
}

function subtree(tree: FieldTree, name: string): FieldTree {
  const existing = tree.get(name);
  if (existing instanceof FieldTree) return existing;
  const created = new FieldTree();
  tree.set(name, created);
  return created;
}

/** Copies the part of `source` that `path` leads to. What follows a field, such as `.max` or `.map`, is ignored. */
function copyPath(source: FieldTree, target: FieldTree, [name = '', ...rest]: readonly string[]): boolean {
  const part = source.get(name);
  if (part === undefined) return false;
  if (part instanceof FieldTree && rest.length > 0) return copyPath(part, subtree(target, name), rest);
  target.set(name, part);
  return true;
}

function print(part: FieldTree | Bounds, indent = ''): string {
  if (!(part instanceof FieldTree))
    return JSON.stringify(part)
      .replace(/"(\w+)":/g, '$1: ')
      .replaceAll(',', ', ');
  const lines = [...part].map(([name, inner]) => `${indent}  ${name}: ${print(inner, `${indent}  `)},\n`);
  return `{\n${lines.join('')}${indent}}`;
}

/** `sources` is the code that refers to the inputs. Throws for a path that has no bounds. */
export function renderInputBounds(
  procedures: readonly { name: string; input?: z.ZodType | null }[],
  sources: string,
): string {
  const paths = [...sources.matchAll(REFERENCE)].map(([, path = '']) => path.replace(/\s/g, '').slice(1));
  const used = new FieldTree();
  for (const path of new Set(paths.sort())) {
    const [router = '', procedure = '', ...fields] = path.split('.');
    const input = procedures.find(({ name }) => name === `${router}.${procedure}`)?.input;
    const described = input && describeSchema(toJsonSchema(input));
    const source = new FieldTree(described ? [[procedure, described]] : []);
    if (!copyPath(source, subtree(used, router), [procedure, ...fields]))
      throw new Error(`INPUTS.${path} is not an input with bounds or choices`);
  }
  return print(used);
}

export function generateInputBounds(): string {
  const sources = globSync(UI_SOURCES).map((file) => readFileSync(file, 'utf8'));
  return [
    '/** Bounds and choices from the input schemas, by procedure and field. Generated by `npm run generate`. */',
    `export const INPUTS = ${renderInputBounds(ADMIN_PROCEDURES, sources.join('\n'))} as const;`,
    '',
  ].join('\n');
}
