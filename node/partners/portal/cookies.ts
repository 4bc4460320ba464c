/**
 * The portal's cookies: one per open message, with a session that the back end has sealed, and the language chosen before signing in.
 *
 * Several messages, possibly from different organisations, may be open in the tabs of one browser. Each page has its
 * message's key in its URL, and the key selects the cookie, so signing in for one message never changes the recipient of
 * another form.
 */

import type { FastifyReply, FastifyRequest } from 'fastify';
import { isLanguage, type Language } from '#domain/kernel/language.ts';
import { derived } from '#node/platform/runtime/derived.ts';
import { createCookieWriter, getCookie, parseCookies } from '../page-kit/http.ts';

const LANGUAGE_COOKIE = 'sealgate-portal-language';
/** Proxies accept a Cookie field of 8 KB (nginx: large_client_header_buffers). The oldest sessions are evicted first. */
const COOKIES_CHARS_MAX = 6000;
export const MESSAGE_KEY = /^[A-Za-z0-9_-]{16}$/;

export interface Cookies {
  /** A null `messageKey` selects the most recently opened message. */
  getSession(request: FastifyRequest, messageKey: string | null): string | null;
  /** Newest first. */
  listSessions(request: FastifyRequest): string[];
  /** A null session removes the cookie. */
  setSession(reply: FastifyReply, messageKey: string, session: string | null): void;
  /** Evicts old sessions before a new one is set. */
  evictOldSessions(request: FastifyRequest, reply: FastifyReply, session: string): void;
  getLanguage(request: FastifyRequest): Language | null;
  setLanguage(reply: FastifyReply, language: Language): void;
}

export function createCookies(isTls: () => boolean): Cookies {
  const getWriter = derived(isTls, createCookieWriter);
  const getPrefix = (): string => `${getWriter().hostPrefix}sealgate-portal-`;
  const sessionCookies = (request: FastifyRequest): [string, string][] =>
    parseCookies(request).filter(
      ([key]) => key.startsWith(getPrefix()) && MESSAGE_KEY.test(key.slice(getPrefix().length)),
    );
  return {
    getSession(request, messageKey) {
      const sessions = sessionCookies(request);
      const cookie =
        messageKey === null
          ? sessions.at(-1)
          : sessions.find(([key]) => key === `${getPrefix()}${messageKey}`);
      return cookie?.[1] ?? null;
    },
    listSessions: (request) =>
      sessionCookies(request)
        .map(([, session]) => session)
        .reverse(),
    setSession(reply, messageKey, session) {
      const name = `${getPrefix()}${messageKey}`;
      if (session === null) getWriter().remove(reply, name);
      else getWriter().setForSession(reply, name, session);
    },
    evictOldSessions(request, reply, session) {
      let chars = session.length;
      for (const [name, value] of sessionCookies(request).reverse()) {
        chars += name.length + value.length;
        if (chars > COOKIES_CHARS_MAX) getWriter().remove(reply, name);
      }
    },
    getLanguage(request) {
      const value = getCookie(request, LANGUAGE_COOKIE);
      return isLanguage(value) ? value : null;
    },
    setLanguage: (reply, language) => getWriter().setForYear(reply, LANGUAGE_COOKIE, language),
  };
}
