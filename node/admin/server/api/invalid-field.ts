/** A validation error as the API reports it: Zod's message, and the constraint as data for clients that phrase it themselves. */
import { config, type core } from 'zod';
import { listChoices } from '#domain/kernel/text/yaml-errors.ts';
import catalogue from '#locales/en/admin/field-errors.json' with { type: 'json' };
import { NAME_RULES } from './name-input.ts';

export type Constraint =
  /** `of` is what is limited: a `number`, or the length of a `string` or `array`. */
  | { kind: 'min' | 'max'; limit: number; inclusive: boolean; of: string }
  | { kind: 'type'; expected: string }
  | { kind: 'choice' | 'unknown-keys'; values: string[] }
  /** The characters that a name may contain besides lower-case letters and digits. */
  | { kind: 'name'; allows: keyof typeof NAME_RULES }
  | { kind: 'union' };

export interface InvalidField {
  readonly field: string;
  readonly message: string;
  /** The message's key in `field-errors.json`. */
  readonly messageCode?: string;
  /** The value of the message's placeholder, if it has one. */
  readonly limit?: string;
  /** Null if only the message describes it. */
  readonly constraint: Constraint | null;
}

/** Zod keeps only the text of a message, so this finds its code again. */
const codesByMessage = new Map<string, Pick<InvalidField, 'messageCode' | 'limit'>>(
  Object.entries(catalogue.invalid).map(([messageCode, message]) => [message, { messageCode }]),
);

/** A schema's message that names its limit. The other messages are in `FIELD_MESSAGES`. */
export function limitMessage(
  messageCode: keyof typeof catalogue.invalidLimit,
  value: string | number,
): string {
  const limit = String(value);
  const message = catalogue.invalidLimit[messageCode].replace('{{limit}}', limit);
  codesByMessage.set(message, { messageCode, limit });
  return message;
}

export function toInvalidField(issue: core.$ZodIssue): InvalidField {
  return {
    field: issue.path.join('.'),
    message: issue.message,
    ...codesByMessage.get(issue.message),
    constraint: toConstraint(issue),
  };
}

function toConstraint(issue: core.$ZodIssue): Constraint | null {
  const isLimit = issue.code === 'too_small' || issue.code === 'too_big';
  // A schema that explains its own limit, such as a file size, does it better than a character count.
  if (isLimit && issue.message !== config().localeError?.(issue as core.$ZodRawIssue)) return null;
  switch (issue.code) {
    case 'too_small':
      return { kind: 'min', limit: Number(issue.minimum), inclusive: !!issue.inclusive, of: issue.origin };
    case 'too_big':
      return { kind: 'max', limit: Number(issue.maximum), inclusive: !!issue.inclusive, of: issue.origin };
    case 'invalid_type':
      return { kind: 'type', expected: issue.expected };
    case 'invalid_value':
      return { kind: 'choice', values: issue.values.map(String) };
    case 'unrecognized_keys':
      return { kind: 'unknown-keys', values: issue.keys };
    case 'invalid_format': {
      const allows = (['hyphens', 'punctuation'] as const).find((rule) => NAME_RULES[rule] === issue.message);
      return allows ? { kind: 'name', allows } : null;
    }
    case 'invalid_union': {
      const values = listChoices(issue);
      return values ? { kind: 'choice', values } : { kind: 'union' };
    }
    default:
      return null;
  }
}
