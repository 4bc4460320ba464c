/** Keeps each record of a CSV file on one line. */
import { toCellText } from './table-writer.ts';

/** RFC 4180 §2, with any of the usual separators. */
const QUOTED_FIELD = /(?<=^\ufeff?|[,;|\t])"[^"]*(?:""[^"]*){0,1000}"(?=[,;|\t]|$)/gm;

/** Replaces the line breaks and tabs inside quoted fields. Other text stays as it is. */
export const unfoldQuotedFields = (text: string): string =>
  text.includes('"') ? text.replace(QUOTED_FIELD, toCellText) : text;
