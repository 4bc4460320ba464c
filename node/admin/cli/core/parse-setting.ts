/** Parses the KEY=VALUE arguments of commands that change some fields of a policy. */
import { UsageError } from './command.ts';
import { digits, yesNo } from './values.ts';

/** The value gets the type of the current one. */
export function parseSetting(setting: string, current: Readonly<Record<string, unknown>>): [string, unknown] {
  const [, key = '', text = ''] = /^([A-Za-z]+)=(.+)$/.exec(setting) ?? [];
  if (!Object.hasOwn(current, key))
    throw new UsageError(`${setting}: write KEY=VALUE, with one of ${Object.keys(current).join(', ')}`);
  if (text === '-') return [key, null];
  if (typeof current[key] === 'boolean') {
    if (text === 'true' || text === 'false') return [key, text === 'true'];
    return [key, yesNo.parse(text, key)];
  }
  return [key, typeof current[key] === 'number' ? digits.parse(text, key) : text];
}
