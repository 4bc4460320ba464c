/** One part of the file of `sealgate apply`: how it is read from a gateway, and which steps lead to what the file says. */
import { z } from 'zod';
import { canonicalDomain } from '#domain/formats/address/address.ts';
import { valueProblem } from '#domain/kernel/text/yaml-errors.ts';
import { ADMIN_PROCEDURES } from '#node/admin/server/admin-router.ts';
import { isMapping } from './difference.ts';

/** The running gateway. Both reject with a text for people. */
export interface Gateway {
  query<T>(procedure: string, input?: unknown): Promise<T>;
  change<T>(procedure: string, input: unknown): Promise<T>;
}

export type Path = readonly (string | number)[];

export interface Step {
  readonly sign: '+' | '~' | '-';
  readonly path: Path;
  readonly lines: readonly string[];
  /** Resolves with a text if the operator has to be told something. */
  run(reason: string): Promise<unknown>;
}

/** What the sections share while they look at the file, one after the other. Nothing is changed meanwhile. */
export interface Planning {
  readonly gateway: Gateway;
  readonly prune: boolean;
  /** Where the file lies; it may name others. */
  readonly folder: string;
  /** As they will be after the sections before. */
  readonly will: {
    readonly organisations: Set<string>;
    /** With its organisation. */
    readonly domains: Map<string, string>;
    readonly roles: Set<string>;
    readonly operators: Map<
      string,
      { readonly organisation: string | null; readonly ownRoles?: readonly string[] | undefined }
    >;
    hasWebmail: boolean;
  };
  /** Keeps the whole file from being applied. */
  problem(path: Path, message: string): void;
  /** Is told, and stops nothing. */
  doubt(path: Path, message: string): void;
}

export interface Section {
  readonly name: string;
  /** As the file would say it. */
  present(gateway: Gateway): Promise<unknown>;
  plan(given: unknown, planning: Planning): Promise<readonly Step[]>;
}

/** The schema with which the gateway will check this field. */
export function fieldOf<T = unknown>(procedure: string, field: string): z.ZodType<T> {
  const input = ADMIN_PROCEDURES.find(({ name }) => name === procedure)?.input;
  const schema: unknown = input instanceof z.ZodObject ? input.shape[field] : undefined;
  if (schema === undefined) throw new Error(`${procedure} has no field ${field}`);
  return schema as z.ZodType<T>;
}

/** Undefined: the problems are told. */
export function checked<T>(
  planning: Planning,
  path: Path,
  schema: z.ZodType<T>,
  value: unknown,
): T | undefined {
  const read = schema.safeParse(value);
  if (read.success) return read.data;
  for (const issue of read.error.issues) {
    const there = issue.path.reduce(
      (inner, step) => (inner as Record<PropertyKey, unknown> | null)?.[step],
      value,
    );
    const key = issue.code === 'unrecognized_keys' ? issue.keys.slice(0, 1) : [];
    planning.problem([...path, ...issue.path.map(String), ...key], valueProblem(issue, there));
  }
  return undefined;
}

interface Entries<Wanted> {
  readonly section: string;
  /** The name as the gateway has it; null: it is none, and this is told. */
  nameOf(written: string, path: Path): string | null;
  readonly schema: z.ZodType<Wanted>;
}

/** The entries of a section that has names with values below; one without values has none. `written` is its name in the file. */
export function entriesOf<Wanted>(
  planning: Planning,
  given: unknown,
  { section, nameOf, schema }: Entries<Wanted>,
): Map<string, { readonly path: Path; readonly wanted: Wanted | undefined }> {
  const entries = new Map<string, { path: Path; wanted: Wanted | undefined }>();
  if (!isMapping(given))
    planning.problem([section], 'names with values below are expected; write {} for none');
  for (const [written, value] of Object.entries(isMapping(given) ? given : {})) {
    const path = [section, written];
    const name = nameOf(written, path);
    if (name === null) continue;
    if (entries.has(name)) planning.problem(path, `${name} stands here twice`);
    entries.set(name, { path, wanted: checked(planning, path, schema, value ?? {}) });
  }
  return entries;
}

/** What the gateway has and the file has not: removed with `--prune`, else only told. */
export function surplus(
  planning: Planning,
  section: string,
  present: Iterable<string>,
  named: { has(name: string): boolean },
): string[] {
  const names = [...present].filter((name) => !named.has(name));
  if (planning.prune || names.length === 0) return names;
  planning.doubt([section], `not in the file, and kept without --prune: ${names.join(', ')}`);
  return [];
}

/** A list with an order is replaced as a whole, so it cannot keep what the file lacks. */
export function refuseLoss(
  planning: Planning,
  path: Path,
  present: readonly { name: string }[],
  wanted: readonly { name: string }[],
): void {
  const lost = present
    .filter(({ name }) => !wanted.some((one) => one.name === name))
    .map(({ name }) => `'${name}'`);
  if (lost.length > 0 && !planning.prune)
    planning.problem(path, `this would remove ${lost.join(', ')}: add it to the file, or give --prune`);
}

export function ownDomain(planning: Planning, written: string, path: Path): string | null {
  const domain = canonicalDomain(written);
  if (domain !== null && planning.will.domains.has(domain)) return domain;
  planning.problem(path, `${written} is not one of our mail domains: add it under domains`);
  return null;
}
