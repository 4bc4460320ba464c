/** Hides internal hosts in the trace of an outgoing message (`protect.hideInternalHosts`). */

import { fieldsNamed, type HeaderField } from '#domain/formats/mime/header.ts';
import { FROM_OUTSIDE } from '#domain/mail/author.ts';
import { type MailParts, withFields } from './mail-parts.ts';

const DATE_PATTERN =
  /^(?:\w{3},\s*)?\d{1,2}\s+\w{3}\s+\d{2,4}\s+\d\d:\d\d(?::\d\d(?:\.\d+)?)?\s+(?:[+-]\d{4}|[A-Z]{1,3}\b)/;

/**
 * Takes the names and addresses of internal hosts out of the Received fields of an outgoing message.
 *
 * Each field stays, with its date, so that hop counts still stop a mail loop (RFC 5321 §6.3).
 */
export function withoutInternalHosts(parts: MailParts, hostname: string): MailParts {
  const received = fieldsNamed(parts.header, 'received');
  // A forwarded message keeps its external trace, starting at the field that marks its arrival.
  const arrival = received.findIndex(({ value }) => value.includes(FROM_OUTSIDE));
  const internal = new Set(arrival === -1 ? received : received.slice(0, arrival));
  return withFields(parts, (field) =>
    internal.has(field) ? anonymisedReceived(field, hostname) : field.raw,
  );
}

function anonymisedReceived({ value }: HeaderField, hostname: string): Buffer {
  const date =
    DATE_PATTERN.exec(value.slice(value.lastIndexOf(';') + 1).trim())?.[0] ?? new Date(0).toUTCString();
  // The gateway recognises its own fields by this clause, and users find a message by the id.
  const index = value.indexOf(`by ${hostname} with `);
  const ownClause = index === -1 ? null : /^by \S+ with \w+ id [\w.-]+/.exec(value.slice(index));
  return Buffer.from(
    `Received: ${ownClause?.[0] ?? 'by internal.invalid'};\r\n\t${date.replace(/\s+/g, ' ')}\r\n`,
  );
}
