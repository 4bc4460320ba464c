/**
 * The partner's cookies: a session for each letter, sealed by the desk, and the language chosen before a sign-in.
 *
 * Letters lie side by side in the tabs of a browser, to other people of other companies: each page names its letter in
 * its address, and the letter names the cookie. So signing in for one never changes whom another one's form writes to.
 */
import type { FastifyReply, FastifyRequest } from 'fastify';
import type { Language } from '#domain/kernel/language.ts';
import { isLanguage } from '#node/partners/page-kit/texts/languages.ts';

const LANGUAGE_COOKIE = 'sealgate-portal-language';
const YEAR_SECONDS = 365 * 86_400;
/** Proxies take a Cookie field of 8 KB (nginx: large_client_header_buffers); the letters opened first give way. */
const COOKIES_CHARS_MAX = 6000;
export const LETTER = /^[A-Za-z0-9_-]{16}$/;

export interface Cookies {
  /** `letter`: null = the one that was opened last. */
  sessionOf(request: FastifyRequest, letter: string | null): string | null;
  /** Null ends it in this browser. */
  setSession(reply: FastifyReply, letter: string, session: string | null): void;
  /** Before a new one is set. */
  makeRoom(request: FastifyRequest, reply: FastifyReply, session: string): void;
  languageOf(request: FastifyRequest): Language | null;
  setLanguage(reply: FastifyReply, language: Language): void;
}

function cookiesOf(request: FastifyRequest): [string, string][] {
  return (request.headers.cookie ?? '').split(';').flatMap((pair) => {
    const [key, value] = pair.trim().split('=');
    return key && value ? [[key, value]] : [];
  });
}

/** `tls`: the prefix makes a browser refuse the cookie from anything but this host over TLS (RFC 6265bis §4.1.3.2). */
export function cookies(tls: boolean): Cookies {
  const prefix = tls ? '__Host-sealgate-portal-' : 'sealgate-portal-';
  const common = `Path=/; SameSite=Strict${tls ? '; Secure' : ''}; HttpOnly`;
  /** In the order in which they were opened (RFC 6265 §5.4). */
  const sessionsOf = (request: FastifyRequest): [string, string][] =>
    cookiesOf(request).filter(([key]) => key.startsWith(prefix) && LETTER.test(key.slice(prefix.length)));
  const remove = (reply: FastifyReply, name: string): void =>
    void reply.header('set-cookie', `${name}=; ${common}; Max-Age=0`);
  return {
    sessionOf(request, letter) {
      const all = sessionsOf(request);
      const found = letter === null ? all.at(-1) : all.find(([key]) => key === `${prefix}${letter}`);
      return found?.[1] ?? null;
    },
    setSession(reply, letter, session) {
      const name = `${prefix}${letter}`;
      if (session === null) remove(reply, name);
      else reply.header('set-cookie', `${name}=${session}; ${common}`);
    },
    makeRoom(request, reply, session) {
      let chars = session.length;
      for (const [name, value] of sessionsOf(request).reverse()) {
        chars += name.length + value.length;
        if (chars > COOKIES_CHARS_MAX) remove(reply, name);
      }
    },
    languageOf(request) {
      const word = cookiesOf(request).find(([key]) => key === LANGUAGE_COOKIE)?.[1];
      return isLanguage(word) ? word : null;
    },
    setLanguage: (reply, language) =>
      void reply.header('set-cookie', `${LANGUAGE_COOKIE}=${language}; ${common}; Max-Age=${YEAR_SECONDS}`),
  };
}
