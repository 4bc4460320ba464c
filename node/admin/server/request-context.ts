/** Builds the context that a procedure receives from an HTTP request, for the admin API and the REST API alike. */

import type { FastifyReply, FastifyRequest } from 'fastify';
import type { ServiceView } from '#node/admin/features/access/organisations/scoped-services.ts';
import type { AdminContext, AdminServices, Caller } from '#node/admin/server/api/context.ts';
import {
  AT_HEADER,
  KEEP_FORMAT_HEADER,
  MAY_DELIVER_HEADER,
  UNCONFIRMED_HEADER,
} from '#node/admin/server/api/request-guard.ts';
import type { ChangeWatcher } from '#node/admin/server/api/unconfirmed-change.ts';
import type { ClusterTraces } from '#node/history/traces/queries/cluster-traces.ts';
import { ACCESS_RULES } from './admin-router.ts';

export interface ContextDeps extends Pick<AdminContext, 'signIn' | 'log'> {
  readonly services: AdminServices;
  readonly trace: ClusterTraces;
  /** Without it, responses do not say which gateways lack a change. */
  readonly watchChange?: ChangeWatcher;
  /** The services for one organisation's operators. */
  readonly forOrganisation: (organisation: string) => ServiceView;
}

/** A request's context, without a session cookie. */
export function createRequestContext(
  deps: ContextDeps,
  caller: Caller | null,
  request: FastifyRequest,
): AdminContext {
  const { services, trace, forOrganisation, signIn, log } = deps;
  const organisation = caller?.organisation ?? null;
  return {
    ...(organisation === null ? { services, trace } : forOrganisation(organisation)),
    access: ACCESS_RULES,
    signIn,
    log,
    caller,
    address: request.ip ?? 'local',
    at: request.headers[AT_HEADER]?.toString(),
    keepsLogFormat: KEEP_FORMAT_HEADER in request.headers,
    token: null,
    forCaller: (otherCaller) => createRequestContext(deps, otherCaller, request),
    setToken: () => {},
  };
}

/** Reports the gateways that lack a change in response headers, so that each procedure's response body stays as it is. */
export function createChangeConfirmer(
  { watchChange }: ContextDeps,
  reply: FastifyReply,
): NonNullable<AdminContext['confirmChange']> {
  return async (run) => {
    if (!watchChange) return run();
    const { result, findUnconfirmed } = await watchChange(run);
    if (!result.ok) return result;
    const { gateways, stopsMessages } = await findUnconfirmed();
    if (gateways.length === 0) return result;
    reply.header(UNCONFIRMED_HEADER, gateways.join(', '));
    if (stopsMessages) reply.header(MAY_DELIVER_HEADER, '1');
    return result;
  };
}
