/** The input for the name of a new item, which is later used in commands, URLs and stream names. */
import { z } from 'zod';

export const NAME_RULES = {
  hyphens: 'must contain only lower-case letters, digits and hyphens, and start with a letter or digit',
  punctuation:
    'must contain only lower-case letters, digits, dots, hyphens and underscores, and start with a letter or digit',
} as const;

const PATTERNS = { hyphens: /^[a-z0-9][a-z0-9-]*$/, punctuation: /^[a-z0-9][a-z0-9._-]*$/ };

/** Length and characters are checked separately, so that the error names the cause. */
export const nameInput = (allows: keyof typeof NAME_RULES, charsMax = 40) =>
  z.string().trim().min(1, { abort: true }).max(charsMax).regex(PATTERNS[allows], NAME_RULES[allows]);
