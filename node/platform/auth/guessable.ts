/**
 * Detects passwords that are easy to guess: common passwords, keyboard patterns, dates, repetitions, and parts of the
 * sender's or recipient's address.
 *
 * Anyone who has a PDF can try passwords offline, without a lockout, and a minimum length alone would accept
 * `passwort1234`. The estimate comes from zxcvbn, whose 28 MB word list is loaded on first use.
 */
import type { ZxcvbnFactory } from '@zxcvbn-ts/core';

/** 100 times zxcvbn's "very strong" threshold, which assumes a server's slow hash rather than years of offline attack. */
const GUESSES_MIN = 1e12;
const CHARACTERS_MAX = 64; // zxcvbn's time is superlinear, and a longer password is strong enough.
const NAME_CHARS_MIN = 3;
const LANGUAGES = ['en', 'de', 'nl', 'fr'];

let estimator: Promise<ZxcvbnFactory> | null = null;

async function loadEstimator(): Promise<ZxcvbnFactory> {
  const [core, common] = await Promise.all([import('@zxcvbn-ts/core'), import('@zxcvbn-ts/language-common')]);
  return new core.ZxcvbnFactory({ dictionary: common.dictionary, graphs: common.adjacencyGraphs });
}

/** Names of months and weekdays. */
function listCalendarWords(): string[] {
  // One day in each month. Together they fall on every weekday.
  const days = Array.from({ length: 12 }, (_, month) => Date.UTC(2024, month, 1 + month));
  return LANGUAGES.flatMap((language) =>
    days.flatMap((day) => [
      new Intl.DateTimeFormat(language, { month: 'long', timeZone: 'UTC' }).format(day),
      new Intl.DateTimeFormat(language, { weekday: 'long', timeZone: 'UTC' }).format(day),
    ]),
  );
}
/** Computed on first use, because it takes 100 ms. */
let cachedCalendarWords: readonly string[] | null = null;

export async function isGuessable(
  password: string,
  addresses: readonly string[],
  guessesMin = GUESSES_MIN,
): Promise<boolean> {
  estimator ??= loadEstimator();
  const names = addresses.flatMap((address) => address.toLowerCase().split(/[^\p{L}\p{N}]+/u));
  cachedCalendarWords ??= [...new Set(listCalendarWords().map((word) => word.toLowerCase()))];
  const words = [...cachedCalendarWords, ...names.filter((name) => name.length >= NAME_CHARS_MIN)];
  const text = [...password].slice(0, CHARACTERS_MAX).join('');
  return (await estimator).check(text, words).guesses < guessesMin;
}
