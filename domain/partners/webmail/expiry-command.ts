/** The subject command `{expires=DAYS}`, with which a sender shortens the time that a message stays in webmail. Pure. */
import { wordsInBraces } from '#domain/formats/mime/subject.ts';
import { EXPIRY_COMMANDS } from '#domain/policy/commands/implied-protection.ts';

/** The number of days, or null if the subject has no such command. */
export function parseExpiryDays(subject: string): number | 'invalid' | null {
  for (const word of wordsInBraces(subject)) {
    const [, keyword, value = ''] = /^([^= ]+) ?= ?(.*)$/.exec(word) ?? [];
    if (!EXPIRY_COMMANDS.includes(`${keyword}=`)) continue;
    // The unit is optional, and may be in English, German, Dutch or French.
    const days = Number(/^(\d{1,4}) ?(?:d|days?|tage?n?|dag(?:en)?|jours?)?$/.exec(value)?.[1]);
    return days > 0 ? days : 'invalid';
  }
  return null;
}
