/** Value types for arguments and options. */

import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { checkAmbiguousNumber } from '#domain/kernel/text/quantity.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import { isDate } from '#domain/policy/conditions/local-time.ts';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import { FILE_BYTES_MAX, fileTooLargeMessage, LIST_BYTES_MAX } from '#node/admin/server/api/file-input.ts';
import { readConfigText } from '#node/platform/config/read-config-text.ts';
import { readCaFile, readPasswordFile } from '#node/platform/config/read-text-file.ts';
import { readYaml } from '#node/platform/config/read-yaml.ts';
import { option, required, UsageError, type ValueType } from './command.ts';

export const valueType = <Value>(
  placeholder: string,
  parse: ValueType<Value>['parse'],
): ValueType<Value> => ({ placeholder, parse });

/** Text that the gateway validates, so an invalid value ends with exit code 1. `choices` only feed help and completion. */
export const serverValidated = <const Value extends string>(
  choices: readonly Value[] | string,
): ValueType<Value> => ({
  ...(typeof choices === 'string' ? { placeholder: choices } : { placeholder: choices.join('|'), choices }),
  parse: (text) => text as Value,
});

export const oneOf = <const Value extends string>(
  choices: readonly Value[],
  placeholder = choices.join('|'),
): ValueType<Value> => ({
  placeholder,
  choices,
  parse(text, label) {
    const choice = choices.find((candidate) => candidate === text);
    if (choice === undefined) throw new UsageError(`${label} must be one of ${choices.join(', ')}`);
    return choice;
  },
});

/** Gives some of the API's values their usual names. The API's own values are still accepted. */
export function withDisplayNames<Value>(
  type: ValueType<Value>,
  names: Readonly<Record<string, string>>,
): ValueType<Value> {
  const toDisplayName = (value: string): string => names[value] ?? value;
  const choices = type.choices?.map(toDisplayName);
  return {
    placeholder: type.placeholder.split('|').map(toDisplayName).join('|'),
    choices,
    parse(text, label) {
      try {
        return type.parse(Object.keys(names).find((value) => names[value] === text) ?? text, label);
      } catch (error) {
        throw choices ? new UsageError(`${label} must be one of ${choices.join(', ')}`) : error;
      }
    },
  };
}

function booleanType(yes: string, no: string): ValueType<boolean> {
  const type = oneOf([yes, no]);
  return { ...type, parse: (text, label) => type.parse(text, label) === yes };
}
export const yesNo = booleanType('yes', 'no');
export const onOff = booleanType('on', 'off');

/** `keyword` is parsed as null. */
export const orNull = <Value>(type: ValueType<Value>, keyword = 'none') =>
  valueType(`${type.placeholder}|${keyword}`, (text, label) =>
    text === keyword ? null : type.parse(text, label),
  );

/** An empty value counts as not given, which suits scripts with unset variables. */
export const orEmpty = <Value>(type: ValueType<Value>): ValueType<Value | undefined> => ({
  ...type,
  parse: (text, label) => (text === '' ? undefined : type.parse(text, label)),
});

/** The gateway validates it. */
export const number = valueType('N', (text) => Number(text));

/** `1.000` is rejected, because it could mean one or a thousand. */
export const decimal = valueType('N', (text) => {
  const ambiguity = checkAmbiguousNumber(text);
  if (ambiguity !== null) throw new UsageError(ambiguity);
  return Number(text);
});

export const digits = valueType('N', (text, label) => {
  if (!/^\d+$/.test(text)) throw new UsageError(`${label} must be a whole number`);
  return Number(text);
});

export const integer = (min: number, max = Infinity) =>
  valueType('N', (text, label) => {
    const value = decimal.parse(text, label);
    if (Number.isInteger(value) && value >= min && value <= max) return value;
    throw new UsageError(
      `${label} must be a whole number, ${max === Infinity ? `at least ${min}` : `from ${min} to ${max}`}`,
    );
  });

export const splitList = (text: string, separator = /[\s,;]+/): string[] =>
  text
    .split(separator)
    .map((item) => item.trim())
    .filter(Boolean);
export const list = (item: string, separator?: RegExp) =>
  valueType(`${item},…`, (text) => splitList(text, separator));

export const dnsName = valueType('NAME', (text, label) => {
  if (!/^(?:[a-z0-9-]{1,63}\.)+[a-z][a-z0-9-]{0,62}$/i.test(text))
    throw new UsageError(`${label} must be a DNS name such as gateway.example.org`);
  return text.toLowerCase();
});

export const technology = serverValidated(['smime', 'openpgp']);

/** Checked before the gateway is called, because it records some exports in the audit log. */
export const outputFile = valueType('FILE', (path, label) => {
  if (path === '') throw new UsageError(`${label} is required`);
  const directory = dirname(resolve(path));
  if (!existsSync(directory)) throw new UsageError(`${label}: no such directory: ${directory}`);
  return path;
});

/** Passwords are never passed on the command line, where other users of the machine could read them. */
export const passwordFile = valueType('FILE', (path) => readPasswordFile(path));
export const caFile = valueType('FILE', (path) => readCaFile(path));

export function readBase64(path: string): string {
  if (statSync(path).size > LIST_BYTES_MAX)
    throw new CommandFailed(`${path}: ${fileTooLargeMessage(FILE_BYTES_MAX)}`);
  return readFileSync(path).toString('base64');
}

export const base64File = valueType('FILE', (path) => ({ base64: readBase64(path) }));

/** The content is validated by the gateway. */
export const yamlFile = <Value>() =>
  valueType('FILE', (path) => {
    const { text, findEncodingLoss } = readConfigText(path);
    const yaml = readYaml(text);
    if ('problems' in yaml)
      throw new UsageError(
        yaml.problems.map(({ line, message }) => `${path}:${line}: ${message}`).join('\n'),
      );
    const value = yaml.value ?? {};
    const loss = findEncodingLoss(value);
    if (loss !== null) throw new CommandFailed(`${loss.place}: ${loss.problem}`);
    return value as Value;
  });

const ISO_TIME =
  /^(?<day>\d{4}-\d{2}-\d{2})(?:[T ](?<time>\d{2}:\d{2}(?::\d{2}(?:\.\d{1,3})?)?)(?<zone>Z|[+-]\d{2}:\d{2})?)?$/;
const AGE = /^(?<count>\d{1,5})(?<unit>[mhdw])$/;
const UNIT_MS: Readonly<Record<string, number>> = { m: MINUTE_MS, h: HOUR_MS, d: DAY_MS, w: 7 * DAY_MS };

/** `2026-11-23` or `2026-11-23T20:00:00Z`; null for anything else. The default time zone is UTC, as in all output. */
export function parseTime(text: string): number | null {
  const { day = '', time = '00:00', zone = 'Z' } = ISO_TIME.exec(text)?.groups ?? {};
  const atMs = Date.parse(`${day}T${time}${zone}`);
  return Number.isNaN(atMs) || !isDate(day) ? null : atMs; // Date.parse turns 31 February into 3 March.
}

export const time = valueType('TIME', (text, label) => {
  const atMs = parseTime(text);
  if (atMs === null)
    throw new UsageError(`${label} must be a date or time such as 2027-06-30 or 2027-01-01T06:00+01:00`);
  return atMs;
});

export const timeOrAge = valueType('TIME', (text, label) => {
  const { count, unit = '' } = AGE.exec(text)?.groups ?? {};
  const atMs = count === undefined ? parseTime(text) : Date.now() - Number(count) * (UNIT_MS[unit] ?? 0);
  if (atMs === null)
    throw new UsageError(
      `${label} must be a time such as 2026-11-23T20:00, or an age such as 30m, 12h or 2d`,
    );
  return atMs;
});

/** Drops the options that were not given, so that the rest can be spread over the current settings. */
export const omitUndefined = <Fields extends object>(fields: Fields) =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as {
    [Key in keyof Fields]?: Exclude<Fields[Key], undefined>;
  };

export const out = required(outputFile, 'File to write');
export const serverCaFile = option(caFile, "CA that issued the server's TLS certificate");
