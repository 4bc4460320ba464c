/** The default and maximum retention of traces and decisions: a year, plus a month for the audit. */
export const RETENTION_DAYS_MAX = 400;
