/** The dependencies and helpers that the portal's routes share. */

import type { FastifyRequest } from 'fastify';
import type { AddInBackend } from '#node/partners/add-in/port.ts';
import { DEFAULT_BRANDING, type PageContext } from '#node/partners/page-kit/frame.ts';
import { browserLanguage, relativeRoot } from '#node/partners/page-kit/http.ts';
import type { PortalBackend } from '#node/partners/portal/backend/port.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { DrillResponder } from '#node/platform/http/drill-responder.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { SpoolWriter } from '#node/storage/spool/spool-writer.ts';
import type { Cookies } from './cookies.ts';

export interface PortalDeps {
  readonly settings: NonNullable<Settings['portal']>;
  readonly drill?: DrillResponder;
  readonly backend: PortalBackend;
  readonly addIn?: AddInBackend;
  readonly spool: SpoolWriter;
  readonly log: Log;
}

export interface Portal extends PortalDeps {
  readonly cookies: Cookies;
}

/** The context of a page without an organisation's branding. */
export function unbrandedPageContext(portal: Portal, request: FastifyRequest): PageContext {
  const language = portal.cookies.getLanguage(request) ?? browserLanguage(request);
  return { language, branding: DEFAULT_BRANDING, root: relativeRoot(request), returnPath: null };
}

export function formFields(request: FastifyRequest): URLSearchParams {
  return request.body instanceof URLSearchParams ? request.body : new URLSearchParams();
}
