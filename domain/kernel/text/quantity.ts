/** Parses and formats sizes and durations in settings: `50MB`, `5d`, `1h 30m`. A setting's name determines its unit. Pure. */
import { DAY_MS, HOUR_MS } from '../time-units.ts';

interface Dimension {
  /** The size of each unit, in bytes or milliseconds. */
  readonly units: Readonly<Record<string, number>>;
  readonly noun: string;
  readonly examples: string;
}

const KB = 1024; // Binary, as in the admin UI, Exchange and nginx.
const unitAliases = (names: string, size: number): Record<string, number> =>
  Object.fromEntries(names.split(' ').map((name) => [name, size]));

const SIZE: Dimension = {
  units: {
    ...unitAliases('b byte bytes', 1),
    ...unitAliases('k kb kib', KB),
    ...unitAliases('m mb mib', KB ** 2),
    ...unitAliases('g gb gib', KB ** 3),
  },
  noun: 'size',
  examples: '500KB or 50MB',
};

const TIME: Dimension = {
  units: {
    ...unitAliases('ms', 1),
    ...unitAliases('s sec second seconds', 1000),
    ...unitAliases('m min minute minutes', 60_000),
    ...unitAliases('h hour hours', HOUR_MS),
    ...unitAliases('d day days', DAY_MS),
    ...unitAliases('w week weeks', 7 * DAY_MS),
  },
  noun: 'duration',
  examples: '30s, 5m, 4h or 5d',
};

interface Measure {
  readonly name: RegExp;
  readonly dimension: Dimension;
  /** The unit of a bare number. */
  readonly unit: string;
  /** A number below this was probably meant in a larger unit. */
  readonly plausibleFrom: number;
}

/** The first match wins. */
const MEASURES: readonly Measure[] = [
  { name: /^lifetimeMs$/, dimension: TIME, unit: 'ms', plausibleFrom: 900_000 }, // Just above ten days in seconds (864,000).
  { name: /^delayNoticeAfterMs$/, dimension: TIME, unit: 'ms', plausibleFrom: 60_000 },
  { name: /^heartbeatMs$/, dimension: TIME, unit: 'ms', plausibleFrom: 0 },
  { name: /[a-z]Ms(?:Max|Min)?$/, dimension: TIME, unit: 'ms', plausibleFrom: 1000 },
  { name: /[a-z]Days(?:Max|Min)?$/, dimension: TIME, unit: 'days', plausibleFrom: 0 },
  { name: /^sizeOver$/, dimension: SIZE, unit: 'bytes', plausibleFrom: 1000 },
  { name: /[a-z]Bytes(?:Max|Min)?$/, dimension: SIZE, unit: 'bytes', plausibleFrom: 10_000 },
  { name: /[a-z]Mb$/, dimension: SIZE, unit: 'mb', plausibleFrom: 0 },
];

const TERM = String.raw`(\d+(?:\.\d{1,2})?) ?([a-z]+) ?`;
const QUANTITY = new RegExp(`^(?:${TERM}){1,4}$`);

const findMeasure = (setting: string): Measure | undefined => MEASURES.find(({ name }) => name.test(setting));

/** Converts the text to the setting's unit. Returns null if it is not a quantity in a suitable unit. */
export function parseQuantity(setting: string, text: string): number | null {
  const measure = findMeasure(setting);
  const lower = text.toLowerCase();
  if (!measure || !QUANTITY.test(lower)) return null;
  const { units } = measure.dimension;
  let sum = 0;
  for (const [, count, unit = ''] of lower.matchAll(new RegExp(TERM, 'g')))
    sum += Object.hasOwn(units, unit) ? Number(count) * (units[unit] as number) : Number.NaN;
  const value = Math.round(sum) / (units[measure.unit] as number);
  return Number.isSafeInteger(value) ? value : null;
}

/** Describes the expected value, for an error message. Returns null if the setting has no unit. */
export function expectedQuantity(setting: string): string | null {
  const measure = findMeasure(setting);
  if (!measure) return null;
  if (measure.unit === 'days') return 'a number of days';
  return `a ${measure.dimension.noun} such as ${measure.dimension.examples}`;
}

/** Formats a value of this setting in the largest unit that divides it. */
export function formatQuantity(setting: string, value: number): string {
  const measure = findMeasure(setting);
  if (!measure || value === 0) return String(value);
  const { units } = measure.dimension;
  const amount = value * (units[measure.unit] as number);
  const unitSize = (name: string): number => units[name.toLowerCase()] as number;
  const names = measure.dimension === TIME ? ['d', 'h', 'm', 's', 'ms'] : ['GB', 'MB', 'KB', 'B'];
  const unit = names.find((name) => amount % unitSize(name) === 0);
  return unit ? `${amount / unitSize(unit)}${unit}` : String(value);
}

/** Explains why a number without a unit is probably a mistake. Zero is always accepted. */
export function checkImplausibleNumber(setting: string, value: number): string | null {
  const measure = findMeasure(setting);
  if (!measure || value <= 0 || value >= measure.plausibleFrom) return null;
  const { unit, dimension } = measure;
  return `${value} means ${value} ${unit}: add a unit, as in ${dimension.examples}, or write ${value}${unit === 'ms' ? 'ms' : 'B'} if you mean it`;
}

/** In much of Europe `1.000` means a thousand, but it parses as one. */
export function checkAmbiguousNumber(text: string): string | null {
  if (!/^[1-9]\d{0,2}\.\d{3}$/.test(text)) return null;
  return `${text} is ambiguous: write ${text.replace('.', '')} or ${Number(text) % 1 === 0 ? Number(text) : `${text}0`}`;
}
