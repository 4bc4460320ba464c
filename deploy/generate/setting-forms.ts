/** Generates the admin UI's form metadata for the declared settings, since the UI cannot import their declarations. */
import type { z } from 'zod';
import { LOG_SETTINGS } from '#domain/admin/settings/log-settings.ts';
import type { DeclaredSetting } from '#domain/kernel/setting.ts';
import { DECLARED_ENTRIES } from '#node/platform/config/declared-settings.ts';

const KINDS: Readonly<Record<string, string>> = {
  boolean: 'switch',
  number: 'number',
  'number[]': 'numbers',
  'string[]': 'lines',
};
const FORMS_WITH_FIELDS = ['delivery', 'tlsMethod', 'receiving'];

function typeName(schema: z.core.$ZodType): string {
  const { def } = (schema as z.core.$ZodTypes)._zod;
  if ('innerType' in def) return typeName(def.innerType);
  return def.type === 'array' ? `${typeName(def.element)}[]` : def.type;
}

function fileSettingRows(): string[] {
  return [...DECLARED_ENTRIES].flatMap(([name, { schema, editPolicy }]) => {
    if (!editPolicy?.form) return [];
    const { name: form, ...input } = editPolicy.form;
    if (!FORMS_WITH_FIELDS.includes(form)) return `  ${JSON.stringify({ name, form })},`;
    const kind = KINDS[typeName(schema)];
    if (kind === undefined) throw new Error(`${name}: the form ${form} has no field for ${typeName(schema)}`);
    return `  ${JSON.stringify({ name, form, field: { kind, ...input } })},`;
  });
}

function switchRow({
  name,
  field,
  schema,
  admin: { page, read, change },
}: DeclaredSetting<unknown>): string[] {
  if (page === undefined) return [];
  if (!read || !change || typeName(schema) !== 'boolean')
    throw new Error(`${name}: only an on/off setting with both procedures can have a page`);
  return [
    `  {
    name: '${name}',
    page: '${page}',
    read: '${read.name}',
    change: '${change.name}',
    needsReason: ${change.needsReason === true},
    query: trpc.${read.name},
    useValue: () => useQuery(trpc.${read.name}.queryOptions(undefined, { select: (data) => data.${field} })),
    set: (value: boolean, reason: string) => api.${change.name}.mutate({ ${field}: value, reason }),
  },`,
  ];
}

export const generateSettingForms =
  (): string => `/** Generated from the declarations of the settings by \`npm run generate\`. */
import { useQuery } from '@tanstack/react-query';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';

/** The settings in \`sealgate.yaml\` that have a form. */
export const FILE_SETTINGS = [
${fileSettingRows().join('\n')}
] as const;

/** The on/off settings in the event log. */
export const SWITCHES = [
${LOG_SETTINGS.flatMap(switchRow).join('\n')}
] as const;
`;
