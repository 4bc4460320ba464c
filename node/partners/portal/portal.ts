/** What the routes of the portal share: its parts, how a page is sent, how a form is read. */
import type { FastifyReply, FastifyRequest } from 'fastify';
import type { Language } from '#domain/kernel/language.ts';
import type { PortalDesk } from '#node/partners/portal/backend/port.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { SpoolWriter } from '#node/storage/spool/spool-writer.ts';
import { type Frame, PLAIN_LOOK } from './pages/frame.ts';
import type { Cookies } from './portal-session.ts';
import { isLanguage } from './texts/languages.ts';

type PortalSettings = NonNullable<Settings['portal']>;

export interface PortalParts {
  readonly settings: PortalSettings;
  readonly hostname: string;
  readonly desk: PortalDesk;
  readonly spool: SpoolWriter;
  readonly log: Log;
}

export interface Portal extends PortalParts {
  readonly cookies: Cookies;
}

export function sendPage(reply: FastifyReply, status: number, page: string): FastifyReply {
  return reply.code(status).type('text/html; charset=utf-8').send(page);
}

/** For a page of nobody's in particular. */
export function plainFrame(portal: Portal, request: FastifyRequest): Frame {
  const language = portal.cookies.languageOf(request) ?? browserLanguage(request);
  const folders = (request.url.split('?')[0] ?? '').split('/').length - 2;
  const root = (['./', '../'] as const)[folders] ?? '../../';
  return { language, look: PLAIN_LOOK, root, here: null };
}

/** The first of the browser's that we speak (RFC 9110 §12.5.4; browsers send them in order of preference). */
export function browserLanguage(request: FastifyRequest): Language {
  const wanted = (request.headers['accept-language'] ?? '').toLowerCase().split(',');
  return wanted.map((range) => range.trim().slice(0, 2)).find(isLanguage) ?? 'en';
}

export function fieldsOf(request: FastifyRequest): URLSearchParams {
  return request.body instanceof URLSearchParams ? request.body : new URLSearchParams();
}
