/**
 * The mark by which the gateway knows a mail again that it let in from outside, when a mailbox or a list of ours sends it
 * out: a comment in the gateway's own Received field. Whoever writes it himself only loses our signature.
 */
import { fieldsNamed, type Header } from '#domain/formats/mime/header.ts';

/** RFC 5321 §4.4: a comment may stand before the date. */
export const FROM_OUTSIDE = '(from outside)';

export function wasPassedOn(header: Header): boolean {
  return fieldsNamed(header, 'received').some(({ value }) => value.includes(FROM_OUTSIDE));
}
