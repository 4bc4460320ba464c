/** The score that decides whether a valid number counts. For example, `Our ref: 401 023 2137` scores 4 + 9 - 2 = 11. */

export const THRESHOLD = 10;

export const WEIGHTS = {
  // The number itself. The fewer random numbers pass its checks, the more they weigh.
  structure: 5,
  checkDigit: 4,
  rangeOnly: 3,
  // Its spelling.
  unmistakableSpelling: 30,
  distinctiveSpelling: 9,
  usualSpelling: 5,
  irregularGroups: -4, // `4010 232 137`, or as a spreadsheet exports an amount.
  lostDigits: -8, // A spreadsheet drops leading zeros, and turns the 16th digit of a card into a zero.
  // Its own label. Only the closest counts.
  adjacentLabel: 30,
  labelInSentence: 12,
  labelNearby: 7,
  // Its surroundings.
  cardDetail: 8,
  neighbour: 6,
  validSeries: 18,
  invalidColumn: -4,
  otherLabel: -2, // `Invoice` or `Our ref`, which often precede a true number too.
  lookAlikeLabel: -12, // `Tel` or `EAN`, whose numbers are written in the same way.
  embedded: -12, // Part of a URL, a fraction or a longer number.
} as const;

export type Evidence = keyof typeof WEIGHTS;

/** Null stands for evidence that is absent. */
export const weigh = (evidence: Evidence | null): number => (evidence === null ? 0 : WEIGHTS[evidence]);
