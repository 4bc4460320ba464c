/** How the front end identifies a visitor: cookies, language, and digests of the account and network. */

import { createHash, createHmac } from 'node:crypto';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { addressKey, parseMailbox } from '#domain/formats/address/address.ts';
import { isLanguage, type Language } from '#domain/kernel/language.ts';
import { browserLanguage, createCookieWriter, getCookie } from '#node/partners/page-kit/http.ts';
import { MAILBOX_NAME } from '#node/partners/webmail/protocol/delivery.ts';
import { LINK_TOKEN } from '#node/partners/webmail/protocol/message-link.ts';
import { toNetworkKey } from '#node/platform/auth/lockout.ts';

const NAME_DIGITS = 32; // The length of a mailbox name (node/pki/keys/process/webmail-keys.ts).
const ADDRESS_CHARS_MAX = 320;
const LANGUAGE_COOKIE = 'sealgate-mailbox-language';

export interface Visitors {
  /** The digest of the session cookie, or empty if there is none. */
  getBrowserDigest(request: FastifyRequest): string;
  /** The mailbox that a PDF's password opened in this browser, even if its session has ended; otherwise empty. */
  getPdfMailbox(request: FastifyRequest): string;
  /** The token of the link with which a code signed this browser in, even if its session has ended; otherwise empty. */
  getLinkToken(request: FastifyRequest): string;
  /** Returns the cookie's digest. `origin` is a PDF's mailbox, a link's token, or empty. */
  setSessionCookie(reply: FastifyReply, token: string, origin: string): string;
  clearSession(reply: FastifyReply): void;
  /** The address for which this browser has requested a code, or empty. */
  getCodeAddress(request: FastifyRequest): string;
  setCodeAddress(reply: FastifyReply, address: string): void;
  getLanguage(request: FastifyRequest): Language;
  setLanguage(reply: FastifyReply, language: Language): void;
}

const hashToken = (token: string): string => createHash('sha256').update(token).digest('base64url');

export function createVisitors(isTls: boolean): Visitors {
  const { hostPrefix, setForSession, setForYear, remove } = createCookieWriter(isTls);
  const sessionCookie = `${hostPrefix}sealgate-mailbox`;
  const addressCookie = `${sessionCookie}-address`;
  return {
    getBrowserDigest(request) {
      const token = getCookie(request, sessionCookie);
      return token === null ? '' : hashToken(token);
    },
    getPdfMailbox(request) {
      const [, mailbox = ''] = getCookie(request, sessionCookie)?.split('.') ?? [];
      return MAILBOX_NAME.test(mailbox) ? mailbox : '';
    },
    getLinkToken(request) {
      const [, token = ''] = getCookie(request, sessionCookie)?.split('.') ?? [];
      return LINK_TOKEN.test(token) ? token : '';
    },
    setSessionCookie(reply, random, origin) {
      const token = origin === '' ? random : `${random}.${origin}`;
      setForSession(reply, sessionCookie, token);
      return hashToken(token);
    },
    clearSession: (reply) => remove(reply, sessionCookie),
    getCodeAddress: (request) =>
      Buffer.from(getCookie(request, addressCookie) ?? '', 'base64url')
        .toString()
        .slice(0, ADDRESS_CHARS_MAX),
    setCodeAddress(reply, address) {
      if (address === '') remove(reply, addressCookie);
      else setForSession(reply, addressCookie, Buffer.from(address).toString('base64url'));
    },
    getLanguage(request) {
      const language = getCookie(request, LANGUAGE_COOKIE);
      return isLanguage(language) ? language : browserLanguage(request);
    },
    setLanguage: (reply, language) => setForYear(reply, LANGUAGE_COOKIE, language),
  };
}

const keyedDigest = (nameKey: string, text: string): string =>
  createHmac('sha256', Buffer.from(nameKey, 'base64url')).update(text).digest('hex').slice(0, NAME_DIGITS);

/** Accounts use the canonical form: users type `müller.example`, while messages have `xn--mller-kva.example` (RFC 5890). */
export function canonicalAddress(rawAddress: string): string {
  const parsed = parseMailbox(rawAddress);
  return parsed.ok ? parsed.address.text : rawAddress;
}

/** A form's address, as typed and in canonical form. */
export function readAddressField(fields: URLSearchParams): {
  readonly rawAddress: string;
  readonly address: string;
} {
  const rawAddress = (fields.get('address') ?? '').trim().slice(0, ADDRESS_CHARS_MAX);
  return { rawAddress, address: canonicalAddress(rawAddress).slice(0, ADDRESS_CHARS_MAX) };
}

/** Derives the mailbox name from an address. The address cannot be recovered from the name. */
export const deriveMailboxName = (address: string, nameKey: string): string =>
  // A PDF's link contains the mailbox name itself.
  MAILBOX_NAME.test(address) ? address : keyedDigest(nameKey, addressKey(address));

export const networkDigest = (address: string, nameKey: string): string =>
  keyedDigest(nameKey, `network ${toNetworkKey(address)}`);
