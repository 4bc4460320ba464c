/** A section of the `sealgate apply` file: how to export it from a gateway, and how to plan the steps that make the gateway match it. */

import { z } from 'zod';
import { canonicalDomain } from '#domain/formats/address/address.ts';
import { valueProblem } from '#domain/kernel/text/yaml-errors.ts';
import type { PdfPolicy } from '#domain/partners/pdf/pdf-policy.ts';
import type { Api, Input, ProcedureName } from '#node/admin/client/api.ts';
import { ADMIN_PROCEDURES } from '#node/admin/server/admin-router.ts';
import { isMapping } from './diff.ts';

export type Path = readonly (string | number)[];

/** `dotted` is a path below `path`, such as `rules.0.when`. */
export const subPath = (path: Path, dotted: string): Path => [...path, ...dotted.split('.').filter(Boolean)];

export interface Step {
  readonly sign: '+' | '~' | '-';
  readonly path: Path;
  readonly lines: readonly string[];
  /** A string result is shown to the operator. */
  run(reason: string): Promise<unknown>;
}

/** Shared by the sections, which are planned in order. Planning changes nothing. */
export interface PlanContext {
  readonly api: Api;
  readonly prune: boolean;
  /** The directory of the file; paths in the file are relative to it. */
  readonly folder: string;
  /** The state once the earlier sections are applied. */
  readonly plannedState: {
    readonly organisations: Set<string>;
    /** Domain → organisation. */
    readonly domains: Map<string, string>;
    readonly roles: Set<string>;
    readonly operators: Map<
      string,
      { readonly organisation: string | null; readonly ownRoles?: readonly string[] | undefined }
    >;
    webmailUrl: string | null;
    /** Absent unless the file changes them. */
    hasSmsProvider?: boolean;
    pdf?: PdfPolicy;
  };
  /** Prevents the whole file from being applied. */
  reportProblem(path: Path, message: string): void;
  /** Reported, but does not prevent anything. */
  warn(path: Path, message: string): void;
}

export interface Section {
  readonly name: string;
  /** An earlier release's name. Files may still use it, and `apply export --json` does. */
  readonly legacyName?: string;
  /** The gateway's current state, in the format of the file. */
  fetchCurrent(api: Api): Promise<unknown>;
  /** `key` is the section's name as the file has it. */
  plan(input: unknown, context: PlanContext, key: string): Promise<readonly Step[]>;
}

/** The schema that the gateway validates this input field with. */
export function inputSchema<Name extends ProcedureName, Field extends keyof Input<Name> & string>(
  procedure: Name,
  field: Field,
) {
  const input = ADMIN_PROCEDURES.find(({ name }) => name === procedure)?.input;
  const schema: unknown = input instanceof z.ZodObject ? input.shape[field] : undefined;
  if (schema === undefined) throw new Error(`${procedure} has no field ${field}`);
  return schema as z.ZodType<Input<Name>[Field]>;
}

/** Returns undefined after reporting the problems. */
export function validate<T>(
  context: PlanContext,
  path: Path,
  schema: z.ZodType<T>,
  value: unknown,
): T | undefined {
  const parsed = schema.safeParse(value);
  if (parsed.success) return parsed.data;
  for (const issue of parsed.error.issues) {
    const actual = issue.path.reduce(
      (inner, step) => (inner as Record<PropertyKey, unknown> | null)?.[step],
      value,
    );
    const key = issue.code === 'unrecognized_keys' ? issue.keys.slice(0, 1) : [];
    context.reportProblem([...path, ...issue.path.map(String), ...key], valueProblem(issue, actual));
  }
  return undefined;
}

/**
 * Parses a section that maps names to values. An entry without a value counts as an empty mapping. `parseName` returns the canonical
 * name, or null after reporting an invalid one.
 */
export function parseEntries<Value>(
  context: PlanContext,
  section: string,
  input: unknown,
  parseName: (rawName: string, path: Path) => string | null,
  schema: z.ZodType<Value>,
): Map<string, { readonly path: Path; readonly desired: Value | undefined }> {
  const entries = new Map<string, { path: Path; desired: Value | undefined }>();
  if (!isMapping(input))
    context.reportProblem([section], 'expected a mapping of names to values; write {} for none');
  for (const [rawName, value] of Object.entries(isMapping(input) ? input : {})) {
    const path = [section, rawName];
    const name = parseName(rawName, path);
    if (name === null) continue;
    if (entries.has(name)) context.reportProblem(path, `${name} is listed twice`);
    entries.set(name, { path, desired: validate(context, path, schema, value ?? {}) });
  }
  return entries;
}

/** The names that the gateway has and the file lacks. Without `--prune` they are only reported, and none is returned. */
export function namesToPrune(
  context: PlanContext,
  section: string,
  current: Iterable<string>,
  namesInFile: { has(name: string): boolean },
): string[] {
  const names = [...current].filter((name) => !namesInFile.has(name));
  if (context.prune || names.length === 0) return names;
  context.warn([section], `not in the file, and kept without --prune: ${names.join(', ')}`);
  return [];
}

/** An ordered list is replaced as a whole, so entries that the file lacks would be lost. */
export function rejectLostEntries(
  context: PlanContext,
  path: Path,
  current: readonly { name: string }[],
  desired: readonly { name: string }[],
): void {
  const lost = current
    .filter(({ name }) => !desired.some((entry) => entry.name === name))
    .map(({ name }) => `'${name}'`);
  if (lost.length > 0 && !context.prune)
    context.reportProblem(path, `this would remove ${lost.join(', ')}: add it to the file, or give --prune`);
}

export function parseOwnDomain(context: PlanContext, rawName: string, path: Path): string | null {
  const domain = canonicalDomain(rawName);
  if (domain !== null && context.plannedState.domains.has(domain)) return domain;
  context.reportProblem(path, `${rawName} is not one of your mail domains: add it under domains`);
  return null;
}
