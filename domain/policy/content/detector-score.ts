/** The score that decides whether a valid number counts. The manual lists the same weights. */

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
  irregularGroups: -4,
  lostDigits: -8,
  // Its own label. Only the closest counts.
  adjacentLabel: 30,
  labelInSentence: 12,
  labelNearby: 7,
  // Its surroundings.
  cardDetail: 8,
  neighbour: 6,
  validSeries: 18,
  invalidColumn: -4,
  otherLabel: -2,
  lookAlikeLabel: -12,
  embedded: -12,
} as const;

export type Evidence = keyof typeof WEIGHTS;

/** Null stands for evidence that is absent. */
export const weigh = (evidence: Evidence | null): number => (evidence === null ? 0 : WEIGHTS[evidence]);
