/** How long a mail can be found and its decision replayed, at most and unless less is set: a year, and the month of its audit. */
export const KEPT_DAYS_MAX = 400;
