/** Shows a delegate whom a message was addressed to, with a subject tag and a machine-readable header field. */

import { textField } from '#domain/formats/mime/header.ts';
import { decodeSubject, sanitizeLine } from '#domain/formats/mime/subject.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { LANGUAGES, type Language } from '#domain/kernel/language.ts';
import { type HeaderEdit, replaceField } from '../headers/rewrite.ts';
import { statusTexts } from './status-texts.ts';

const delegateTagText = (language: Language): string => statusTexts(language)('delegateTag');

const DELEGATE_TAG = new RegExp(`^\\[(?:${LANGUAGES.map(delegateTagText).join('|')}) [^\\s@]+@[^\\s@]+\\]$`);

/** `tag` must be in lower case and include its square brackets. */
export const isDelegateTag = (tag: string): boolean => DELEGATE_TAG.test(tag);

export function delegateHeaderEdits(
  { header }: MimeEntity,
  absentAddress: string,
  language: Language,
): HeaderEdit[] {
  const subject = sanitizeLine(`[${delegateTagText(language)} ${absentAddress}] ${decodeSubject(header)}`);
  return [
    { kind: 'append', bytes: textField('X-Sealgate-Deputy-For', absentAddress) },
    ...replaceField(header, 'subject', textField('Subject', subject)),
  ];
}
