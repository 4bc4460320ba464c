/** Every key of `sealgate.yaml` with its default and the admin UI's description, for `sealgate config describe` and the manual. */
import { z } from 'zod';
import { formatQuantity } from '#domain/kernel/text/quantity.ts';
import catalogue from '#locales/en/admin/setting-descriptions.json' with { type: 'json' };
import { DECLARED_ENTRIES } from './declared-settings.ts';

export interface SettingDescription {
  /** `[]` follows a list whose items have keys, as in `send.routes[].host`. */
  readonly key: string;
  /** As it would be written in the file, or `required`. Empty if there is none, or if the description gives it. */
  readonly default: string;
  readonly description: string;
}

const TEXTS: Readonly<Record<string, string>> = catalogue.settingDescription;
const LISTED_DEFAULTS_MAX = 5;

const getDefinition = (schema: z.core.$ZodType): z.core.$ZodTypes['_zod']['def'] =>
  (schema as z.core.$ZodTypes)._zod.def;

/** Without the wrappers for a default and for an optional value. */
function unwrap(schema: z.core.$ZodType): z.core.$ZodType {
  const def = getDefinition(schema);
  return 'innerType' in def ? unwrap(def.innerType) : schema;
}

/** The keys of a section, or of the items of a list, each with the text that joins it to its parent's key. */
function listFields(schema: z.core.$ZodType, separator = '.'): [string, string, z.core.$ZodType][] {
  const def = getDefinition(unwrap(schema));
  if (def.type === 'array') return listFields(def.element, '[].');
  return def.type === 'object'
    ? Object.entries(def.shape).map(([name, field]) => [separator, name, field])
    : [];
}

function formatValue(name: string, value: unknown): string {
  if (typeof value === 'number') return formatQuantity(name, value);
  if (typeof value === 'string' || typeof value === 'boolean') return String(value);
  if (!Array.isArray(value) || value.length > LISTED_DEFAULTS_MAX) return '';
  const items = value.map((item) => formatValue(name, item)).filter(Boolean);
  return items.length > 0 ? `[${items.join(', ')}]` : '';
}

/** Only for a number whose schema has an upper bound, other than a port. */
function formatRange(name: string, schema: z.core.$ZodType): string {
  const inner = unwrap(schema);
  if (!(inner instanceof z.ZodNumber) || /port$/i.test(name)) return '';
  const { minValue, maxValue } = inner;
  if (maxValue === null || maxValue >= Number.MAX_SAFE_INTEGER) return '';
  const hasMinimum = minValue !== null && minValue > 0;
  return hasMinimum
    ? ` The range is ${formatQuantity(name, minValue)} to ${formatQuantity(name, maxValue)}.`
    : ` The maximum is ${formatQuantity(name, maxValue)}.`;
}

/** A field needs no description of its own if its parent's names it in backticks. Throws for any other key without one. */
function describe(key: string, schema: z.core.$ZodType, parentText = ''): SettingDescription[] {
  const name = key.slice(key.lastIndexOf('.') + 1);
  const text = TEXTS[key.replaceAll('[]', '').replaceAll('.', '_')];
  if (text === undefined && parentText.includes(`\`${name}\``)) return [];
  if (text === undefined) throw new Error(`The setting ${key} has no description`);
  const absent = z.safeParse(schema, undefined);
  return [
    {
      key,
      default: absent.success ? formatValue(name, absent.data) : 'required',
      description: text + formatRange(name, schema),
    },
    ...listFields(schema).flatMap(([separator, field, fieldSchema]) =>
      describe(key + separator + field, fieldSchema, text),
    ),
  ];
}

export const describeSettings = (): SettingDescription[] =>
  [...DECLARED_ENTRIES].flatMap(([name, { schema }]) => describe(name, schema));

/** Whether the key is `name`, or lies in the section or list of that name. */
export const isKeyWithin = (key: string, name: string): boolean =>
  `${key.replaceAll('[]', '')}.`.startsWith(`${name.replaceAll('[]', '')}.`);
