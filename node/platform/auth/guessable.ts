/**
 * Whether a password that a person chose would soon be guessed: common ones, patterns of the keyboard, dates, repetitions,
 * and what stands in the addresses of the two.
 *
 * Who has a PDF tries passwords on machines of his own, with no lock-out in between; a minimum of characters alone lets
 * `passwort1234` pass. The estimate is zxcvbn's; its list of words is read at the first question (28 MB).
 */
import type { ZxcvbnFactory } from '@zxcvbn-ts/core';

/** A hundred times what zxcvbn calls very strong: it thinks of a server's slow hash, not of years with a file. */
const GUESSES_MIN = 1e12;
const CHARACTERS_MAX = 64; // Its time grows faster than the length; who has more has enough.
const LANGUAGES = ['en', 'de', 'nl', 'fr'];

let estimator: Promise<ZxcvbnFactory> | null = null;

async function loadEstimator(): Promise<ZxcvbnFactory> {
  const [core, common] = await Promise.all([import('@zxcvbn-ts/core'), import('@zxcvbn-ts/language-common')]);
  return new core.ZxcvbnFactory({ dictionary: common.dictionary, graphs: common.adjacencyGraphs });
}

/** Months and days of the week: what a password of the day is made of. */
function wordsOfTheCalendar(): string[] {
  const days = Array.from({ length: 12 }, (_, month) => Date.UTC(2024, month, 1 + month));
  return LANGUAGES.flatMap((language) =>
    days.flatMap((day) => [
      new Intl.DateTimeFormat(language, { month: 'long', timeZone: 'UTC' }).format(day),
      new Intl.DateTimeFormat(language, { weekday: 'long', timeZone: 'UTC' }).format(day),
    ]),
  );
}
/** Made at the first question: it takes a tenth of a second. */
let calendar: readonly string[] | null = null;

export async function isGuessable(
  password: string,
  addresses: readonly string[],
  guessesMin = GUESSES_MIN,
): Promise<boolean> {
  estimator ??= loadEstimator();
  const names = addresses.flatMap((address) => address.toLowerCase().split(/[^\p{L}\p{N}]+/u));
  calendar ??= [...new Set(wordsOfTheCalendar().map((word) => word.toLowerCase()))];
  const words = [...calendar, ...names.filter((name) => name.length > 2)];
  const text = [...password].slice(0, CHARACTERS_MAX).join('');
  return (await estimator).check(text, words).guesses < guessesMin;
}
