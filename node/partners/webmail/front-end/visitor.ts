/** What the process for browsers knows of who asks: cookies, language, and digests of account and network. */
import { createHash, createHmac } from 'node:crypto';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { addressKey, parseMailbox } from '#domain/formats/address/address.ts';
import type { Language } from '#domain/kernel/language.ts';
import { browserLanguage } from '#node/partners/page-kit/http.ts';
import { isLanguage } from '#node/partners/page-kit/texts/languages.ts';
import { MAILBOX_NAME } from '#node/partners/webmail/protocol/delivery.ts';
import { networkOf } from '#node/platform/auth/lockout.ts';

const NAME_DIGITS = 32; // Of an account's name (node/pki/keys/process/webmail-keys.ts).
const LANGUAGE_COOKIE = 'sealgate-mailbox-language';
const YEAR_SECONDS = 365 * 86_400;

export interface Visitors {
  /** Digest of the cookie, by which a session is known; empty: there is none. */
  browserOf(request: FastifyRequest): string;
  /** The mailbox that the password of a PDF has opened in this browser, also when its session has ended; empty: none. */
  mailboxOfPdf(request: FastifyRequest): string;
  /** Gives the digest. */
  setBrowser(reply: FastifyReply, token: string, ofPdf: string): string;
  forget(reply: FastifyReply): void;
  languageOf(request: FastifyRequest): Language;
  setLanguage(reply: FastifyReply, language: Language): void;
}

const digestOf = (token: string): string => createHash('sha256').update(token).digest('base64url');

export function visitors(isTls: boolean): Visitors {
  // The prefix makes a browser refuse it from anything but this host over TLS (RFC 6265bis §4.1.3.2).
  const name = `${isTls ? '__Host-' : ''}sealgate-mailbox`;
  const common = `Path=/; SameSite=Strict${isTls ? '; Secure' : ''}; HttpOnly`;
  const cookieOf = (request: FastifyRequest, wanted: string): string =>
    (request.headers.cookie ?? '')
      .split(';')
      .map((pair) => pair.trim().split('='))
      .find(([key]) => key === wanted)?.[1] ?? '';
  return {
    browserOf(request) {
      const token = cookieOf(request, name);
      return token === '' ? '' : digestOf(token);
    },
    mailboxOfPdf(request) {
      const [, mailbox = ''] = cookieOf(request, name).split('.');
      return MAILBOX_NAME.test(mailbox) ? mailbox : '';
    },
    setBrowser(reply, random, ofPdf) {
      const token = ofPdf === '' ? random : `${random}.${ofPdf}`;
      reply.header('set-cookie', `${name}=${token}; ${common}`);
      return digestOf(token);
    },
    forget: (reply) => void reply.header('set-cookie', `${name}=; ${common}; Max-Age=0`),
    languageOf(request) {
      const chosen = cookieOf(request, LANGUAGE_COOKIE);
      return isLanguage(chosen) ? chosen : browserLanguage(request);
    },
    setLanguage: (reply, language) =>
      void reply.header('set-cookie', `${LANGUAGE_COOKIE}=${language}; ${common}; Max-Age=${YEAR_SECONDS}`),
  };
}

const hidden = (nameKey: string, text: string): string =>
  createHmac('sha256', Buffer.from(nameKey, 'base64url')).update(text).digest('hex').slice(0, NAME_DIGITS);

/** As the accounts have it: people type `müller.example`, mails say `xn--mller-kva.example` (RFC 5890). */
export function canonicalAddress(typed: string): string {
  const read = parseMailbox(typed);
  return read.ok ? read.address.text : typed;
}

/** An account's name for who knows the address; nobody reads the address out of it. */
export const mailboxOf = (address: string, nameKey: string): string =>
  // Behind the button of a PDF stands the name itself.
  MAILBOX_NAME.test(address) ? address : hidden(nameKey, addressKey(address));

export const hiddenNetwork = (address: string, nameKey: string): string =>
  hidden(nameKey, `network ${networkOf(address)}`);
