/** Builds the section of the `sealgate apply` file for a plain setting: one value for the gateway, or one for each mail domain. */

import { z } from 'zod';
import { type DeclaredSetting, toFields } from '#domain/kernel/setting.ts';
import { ALL_DOMAINS } from '#domain/partners/notices/notice-template.ts';
import type { Api } from '#node/admin/client/api.ts';
import { diff, merge } from './diff.ts';
import {
  namesToPrune,
  type Path,
  type PlanContext,
  parseEntries,
  parseOwnDomain,
  type Section,
  type Step,
  validate,
} from './section.ts';

interface Setting<Value> {
  readonly name: string;
  readonly schema: z.ZodType<Value>;
  fetchCurrent(api: Api): Promise<Value>;
  /** Makes the new value known to the sections that are planned later. */
  updatePlannedState?(value: Value, context: PlanContext): void;
  /** Repeats the gateway's validation that goes beyond the schema. */
  check?(value: Value, context: PlanContext, path: Path): void | Promise<void>;
  set(api: Api, value: Value, reason: string): Promise<unknown>;
}

/** Fields that the file omits keep their values. */
export function settingSection<Value>(setting: Setting<Value>): Section {
  const { name, schema, fetchCurrent, updatePlannedState, check, set } = setting;
  return {
    name,
    fetchCurrent,
    async plan(input, context) {
      const before = await fetchCurrent(context.api);
      const after = validate(context, [name], schema, merge(before, input));
      if (after === undefined) return [];
      const lines = diff(before, after);
      if (lines.length === 0) return [];
      updatePlannedState?.(after, context);
      await check?.(after, context, [name]);
      return [{ sign: '~', path: [name], lines, run: (reason) => set(context.api, after, reason) }];
    },
  };
}

interface UntypedProcedure {
  query(): Promise<Readonly<Record<string, unknown>>>;
  mutate(input: object): Promise<unknown>;
}

/** Looks up a procedure by its declared name, which the API client's types cannot check. */
function resolveProcedure(api: Api, declared: { readonly name: string } | undefined): UntypedProcedure {
  const [topic = '', name = ''] = declared?.name.split('.') ?? [];
  const found = (api as unknown as Record<string, Record<string, UntypedProcedure>>)[topic]?.[name];
  if (!declared || !found) throw new Error('the setting does not declare this procedure');
  return found;
}

/** The section of a setting in the event log. `overrides` replaces the derived defaults. */
export function declaredSettingSection<Value>(
  { name, field, schema, admin }: DeclaredSetting<Value>,
  overrides: Partial<Setting<NoInfer<Value>>> = {},
): Section {
  return settingSection<Value>({
    name,
    schema,
    fetchCurrent: async (api) => schema.parse((await resolveProcedure(api, admin.read).query())[field ?? '']),
    set: (api, value, reason) =>
      resolveProcedure(api, admin.change).mutate({ ...toFields(field, value), reason }),
    ...overrides,
  });
}

interface DomainSetting<Value> extends Pick<Setting<Value>, 'name' | 'schema' | 'check'> {
  set(api: Api, domain: string, value: Value, reason: string): Promise<unknown>;
  remove(api: Api, domain: string, reason: string): Promise<unknown>;
  fetchCurrent(api: Api): Promise<readonly (readonly [string, Value])[]>;
}

export function domainSettingSection<Value>({
  name,
  schema,
  set,
  remove,
  fetchCurrent,
  check,
}: DomainSetting<Value>): Section {
  return {
    name,
    fetchCurrent: async (api) => Object.fromEntries(await fetchCurrent(api)),
    async plan(input, context) {
      const { api } = context;
      const existing = new Map(await fetchCurrent(api));
      const parseName = (rawName: string, path: Path) =>
        rawName === ALL_DOMAINS || existing.has(rawName) ? rawName : parseOwnDomain(context, rawName, path);
      const entries = parseEntries(context, name, input, parseName, z.unknown());
      const steps: Step[] = [];
      for (const [domain, { path, desired }] of entries) {
        const after = validate(context, path, schema, merge(existing.get(domain), desired));
        const lines = diff(existing.get(domain) ?? {}, after);
        if (after === undefined || (existing.has(domain) && lines.length === 0)) continue;
        await check?.(after, context, path);
        const run = (reason: string) => set(api, domain, after, reason);
        steps.push({ sign: existing.has(domain) ? '~' : '+', path, lines, run });
      }
      for (const domain of namesToPrune(context, name, existing.keys(), entries)) {
        const run = (reason: string) => remove(api, domain, reason);
        steps.push({ sign: '-', path: [name, domain], lines: [], run });
      }
      return steps;
    },
  };
}
