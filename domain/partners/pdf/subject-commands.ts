/**
 * Subject commands for PDF passwords: `{pdf-password=…}` sets one and `{pdf-reset}` requests a new one. The policy
 * defines their names. They are obeyed only for internal senders, but removed from every subject.
 */
import { textsInBraces } from '#domain/formats/mime/subject.ts';
import type { PdfPolicy } from './pdf-policy.ts';

export interface PdfSubjectCommands {
  /** Verbatim, or null if none was given. */
  readonly password: string | null;
  readonly reset: boolean;
}

export const NO_PDF_COMMANDS: PdfSubjectCommands = { password: null, reset: false };

export function parsePdfCommands(subject: string, keywords: PdfPolicy['commands']): PdfSubjectCommands {
  let { password, reset } = NO_PDF_COMMANDS;
  for (const text of textsInBraces(subject)) {
    const [word = '', ...rest] = text.split('=');
    const name = word.trim().toLowerCase();
    if (name === keywords.reset && rest.length === 0) reset = true;
    if (name === keywords.password && rest.length > 0) password = rest.join('=').trim();
  }
  return { password: password === '' ? null : password, reset };
}

/** The commands to strip from a subject. A trailing `=` also strips the argument. */
export function pdfCommandWords(keywords: PdfPolicy['commands']): string[] {
  return [keywords.reset, `${keywords.password}=`];
}
