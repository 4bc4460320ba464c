/** Explains a value that a schema rejected. The gateway reports only a field of the request and Zod's message for it. */
import type { InvalidField } from '#node/admin/client/admin-client.ts';
import type { ValueType } from './command.ts';
import { plural } from './output.ts';

/** An argument or option, with the value that the command received. */
export interface GivenValue {
  readonly key: string;
  readonly label: string;
  readonly value?: unknown;
  readonly type?: ValueType<unknown> | null;
}

const ZOD_MESSAGE = /^(Invalid [\w -]+(:|\.|$)|Too (big|small):|Unrecognized keys?:)/;
const LIMIT = /^Too \w+: expected \w+ to (?:be|have) (<=?|>=?|exactly )(\S+)(?: (\w+)s)?$/;
const BOUNDS: Readonly<Record<string, string>> = {
  '<': 'less than',
  '<=': 'at most',
  '>': 'more than',
  '>=': 'at least',
};

function requirement(message: string, type: GivenValue['type']): string {
  const choices = type?.choices ?? /expected one of (.*)/.exec(message)?.[1]?.replaceAll('"', '').split('|');
  if (choices) return `must be one of ${choices.join(', ')}`;
  const [, sign, limit, unit] = LIMIT.exec(message) ?? [];
  if (sign) {
    const bound = BOUNDS[sign] ?? 'exactly';
    if (unit) return `must have ${bound} ${plural(Number(limit), unit)}`;
    return `must be ${bound} ${Number(limit) / (type?.factor ?? 1)}`;
  }
  if (message.endsWith('received undefined')) return 'is required';
  if (message.includes('expected int')) return 'must be a whole number';
  if (message.includes('expected number')) return 'must be a number';
  const [, keys] = /^Unrecognized keys?: (.*)/.exec(message) ?? [];
  return keys ? `must not contain ${keys}` : 'is not valid';
}

/** Many options are named differently from their fields, so they are also recognised by their value. */
function findGiven({ field, value }: InvalidField, given: readonly GivenValue[]): GivenValue | undefined {
  const key = field.split('.').findLast((step) => !/^\d+$/.test(step));
  const same = given.filter((one) => value !== undefined && [one.value].flat().includes(value));
  return same.length === 1 ? same[0] : given.find((one) => one.key === key);
}

/** `--days must be at most 730`. Never repeats the value, which may be a password. A schema's own message is kept. */
export function describeInvalid(invalid: InvalidField, given: readonly GivenValue[] = []): string {
  const { field, message } = invalid;
  if (!ZOD_MESSAGE.test(message)) return `${field}: ${message}`;
  const { label = field || 'the input', type } = findGiven(invalid, given) ?? {};
  return `${label} ${requirement(message, type)}`;
}
