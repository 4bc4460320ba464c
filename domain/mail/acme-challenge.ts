/**
 * The mail by which a certification authority finds out whether an address is somebody's, and the answer to it (RFC 8823 §3.1 and
 * §3.2). Whether it is expected, and who signed it, is for the caller to find out.
 */
import { Buffer } from 'node:buffer';
import { dateText } from '#domain/formats/mime/date-text.ts';
import { addressField, firstValue, type Header, structuredField } from '#domain/formats/mime/header.ts';
import { subjectOf } from '#domain/formats/mime/subject.ts';
import { asciiBytes } from '#domain/formats/mime/text.ts';
import { referenceFields } from './dsn.ts';

const TOKEN_CHARACTERS_MIN = 22; // 128 bits.

/** The first part of the token; null: it is no such mail, or an answer to one. */
export function challengeToken(header: Header): string | null {
  if (!/^auto-generated\b/i.test(firstValue(header, 'auto-submitted') ?? '')) return null;
  const [, written] = /^ACME:\s+(.+)$/s.exec(subjectOf(header)) ?? [];
  const token = written?.replace(/\s/g, '').replace(/=+$/, '') ?? '';
  return token.length >= TOKEN_CHARACTERS_MIN && /^[\w-]+$/.test(token) ? token : null;
}

interface ResponseFacts {
  /** Of the challenge. */
  readonly original: Header;
  /** Whom it came to. */
  readonly from: string;
  readonly to: string;
  readonly response: string;
  readonly nowMs: number;
  readonly messageId: string;
}

/** In plain ASCII: some authorities read the text as it stands. */
export function challengeResponse(facts: ResponseFacts): Uint8Array[] {
  const { original, from, to, response, nowMs, messageId } = facts;
  const text = ['-----BEGIN ACME RESPONSE-----', response, '-----END ACME RESPONSE-----', ''];
  return [
    structuredField('Date', dateText(nowMs)),
    addressField('From', from),
    addressField('To', to),
    structuredField('Subject', `Re: ACME: ${challengeToken(original)}`),
    structuredField('Message-ID', messageId),
    ...referenceFields(original),
    structuredField('Auto-Submitted', 'auto-replied'),
    structuredField('MIME-Version', '1.0'),
    structuredField('Content-Type', 'text/plain; charset=us-ascii'),
    structuredField('Content-Transfer-Encoding', '7bit'),
    asciiBytes(`\r\n${text.join('\r\n')}`),
  ].map((piece) => Buffer.from(piece));
}
