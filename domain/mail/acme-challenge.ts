/**
 * The ACME challenge email with which a CA verifies control of an address, and the response to it (RFC 8823 §3.1 and
 * §3.2). The caller must check that the challenge is expected and who signed it.
 */
import { Buffer } from 'node:buffer';
import {
  addressField,
  firstValue,
  formatHeaderDate,
  type Header,
  structuredField,
} from '#domain/formats/mime/header.ts';
import { decodeSubject } from '#domain/formats/mime/subject.ts';
import { asciiBytes } from '#domain/formats/mime/text.ts';
import { referenceFields } from './notices/dsn.ts';

const TOKEN_CHARACTERS_MIN = 22; // 128 bits.

/**
 * The first part of the token, or null if the message is not a challenge (a reply to one is not). §3.1 requires
 * `Auto-Submitted`, but some CAs omit it.
 */
export function parseChallengeToken(header: Header): string | null {
  if (!/^auto-generated\b/i.test(firstValue(header, 'auto-submitted') ?? 'auto-generated')) return null;
  const [, rawToken] = /^ACME:\s+(.+)$/s.exec(decodeSubject(header)) ?? [];
  const token = rawToken?.replace(/\s/g, '').replace(/(?<!=)=+$/, '') ?? '';
  return token.length >= TOKEN_CHARACTERS_MIN && /^[\w-]+$/.test(token) ? token : null;
}

interface ResponseInput {
  /** The header of the challenge. */
  readonly original: Header;
  /** The address that received the challenge. */
  readonly from: string;
  readonly to: string;
  readonly response: string;
  readonly nowMs: number;
  readonly messageId: string;
}

/** Plain ASCII, because some CAs read the text without decoding it. */
export function buildChallengeResponse(input: ResponseInput): Uint8Array[] {
  const { original, from, to, response, nowMs, messageId } = input;
  const text = ['-----BEGIN ACME RESPONSE-----', response, '-----END ACME RESPONSE-----', ''];
  return [
    structuredField('Date', formatHeaderDate(nowMs)),
    addressField('From', from),
    addressField('To', to),
    structuredField('Subject', `Re: ACME: ${parseChallengeToken(original)}`),
    structuredField('Message-ID', messageId),
    ...referenceFields(original),
    structuredField('Auto-Submitted', 'auto-replied'),
    structuredField('MIME-Version', '1.0'),
    structuredField('Content-Type', 'text/plain; charset=us-ascii'),
    structuredField('Content-Transfer-Encoding', '7bit'),
    asciiBytes(`\r\n${text.join('\r\n')}`),
  ].map((chunk) => Buffer.from(chunk));
}
