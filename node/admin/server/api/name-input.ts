/** The input for the name of a new item, which is later used in commands, URLs and stream names. */
import { z } from 'zod';

export const NAME_RULES = {
  hyphens: 'must contain only lower-case letters, digits and hyphens, and start with a letter or digit',
  punctuation:
    'must contain only lower-case letters, digits, dots, hyphens and underscores, and start with a letter or digit',
} as const;

const PATTERNS = { hyphens: /^[a-z0-9][a-z0-9-]*$/, punctuation: /^[a-z0-9][a-z0-9._-]*$/ };

/** The limit of each `nameLength` check, which JSON Schema does not show. The admin UI's forms use it. */
export const NAME_LENGTHS = new WeakMap<object, { readonly maxLength: number }>();

/**
 * Reports a wrong length as `min` and `max` would, but counts characters instead of UTF-16 units, and leaves the published
 * schema as it was released.
 */
export function nameLength(minimum: number, maximum: number) {
  const check = z.check<string>(({ value: input, issues }) => {
    const { length } = [...input];
    if (length < minimum)
      issues.push({ code: 'too_small', origin: 'string', minimum, inclusive: true, input });
    if (length > maximum) issues.push({ code: 'too_big', origin: 'string', maximum, inclusive: true, input });
  });
  NAME_LENGTHS.set(check, { maxLength: maximum });
  return check;
}

/** Length and characters are checked separately, so that the error names the cause. */
export const nameInput = (allows: keyof typeof NAME_RULES, charsMax = 40) =>
  z.string().trim().check(nameLength(1, charsMax)).regex(PATTERNS[allows], NAME_RULES[allows]);
