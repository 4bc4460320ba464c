/**
 * The REST API: `POST /api/v1/<topic>/<procedure>` with JSON and a token, backed by the admin UI's procedures
 * (docs/reference/api.md). Reads use POST too, which keeps email addresses out of proxy logs.
 *
 * Procedure calls never use cookies, so another site cannot make a browser call them. The token is checked before the
 * body is read.
 */

import { STATUS_CODES } from 'node:http';
import { finished } from 'node:stream/promises';
import { TRPCError } from '@trpc/server';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { AccessRules, Procedure } from '#node/admin/server/api/access-rules.ts';
import type { CallLimits } from '#node/admin/server/api/call-limits.ts';
import type { AdminContext, AdminServices, Caller } from '#node/admin/server/api/context.ts';
import { BODY_BYTES_MAX } from '#node/admin/server/api/request-guard.ts';
import type { SecurityLog } from '#node/admin/server/api/security-log.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { API_ROOT, IDEMPOTENCY_KEY } from './openapi-document.ts';
import { Problem, toProblemBody } from './problem.ts';
import { resolveTokenCaller, type TokenCaller } from './token-caller.ts';
import { isOpenToTokens } from './token-scope.ts';

export interface RestDeps {
  readonly access: AccessRules;
  /** The OpenAPI document. */
  describe(): Promise<object>;
  readonly services: AdminServices;
  readonly log: Log;
  readonly warn: SecurityLog;
  readonly limits: CallLimits;
  createContext(caller: Caller, request: FastifyRequest, reply: FastifyReply): AdminContext;
  /** For the OpenAPI document, which the admin UI links to. */
  isSignedIn(request: FastifyRequest): Promise<boolean>;
}

export function serveRestApi(app: FastifyInstance, deps: RestDeps): void {
  const byPath = new Map(
    deps.access.procedures.map((procedure) => [procedure.name.replaceAll('.', '/'), procedure]),
  );
  const authorized = new WeakMap<FastifyRequest, { auth: TokenCaller; procedure: Procedure }>();
  const authorize = async (request: FastifyRequest, reply: FastifyReply): Promise<void> => {
    const auth = await authenticate(deps, request);
    const procedure = byPath.get((request.params as { '*': string })['*']);
    if (!procedure) throw new Problem('no-such-procedure', 'There is no procedure at this URL.');
    if (request.method !== 'POST') throw new Problem('wrong-method', 'Procedures are called with POST.');
    checkPermission(deps, auth.caller, procedure, reply);
    authorized.set(request, { auth, procedure });
  };
  let document: string | null = null;

  app.register(async (api) => {
    api.removeAllContentTypeParsers();
    const parseJson = api.getDefaultJsonParser('error', 'error');
    api.addContentTypeParser('application/json', { parseAs: 'string' }, (request, text, done) =>
      text.length === 0 ? done(null, undefined) : parseJson(request, String(text), done),
    );
    api.addHook('onRequest', async (_request, reply) => {
      reply.header('cache-control', 'no-store');
    });
    api.setErrorHandler(async (error: Error & { statusCode?: number }, request, reply) => {
      if (error.statusCode === 413) await discardBody(request);
      return sendProblem(error, request, reply, deps);
    });
    api.get(`${API_ROOT}/openapi.json`, async (request, reply) => {
      if (request.headers.authorization !== undefined || !(await deps.isSignedIn(request)))
        await authenticate(deps, request);
      document ??= JSON.stringify(await deps.describe());
      return reply.type('application/json').send(document);
    });
    api.all(`${API_ROOT}/*`, { bodyLimit: BODY_BYTES_MAX, onRequest: authorize }, async (request, reply) => {
      const { auth, procedure } = authorized.get(request)!;
      const { json, isReplay } = await callProcedure(deps, auth, procedure, request, reply);
      if (isReplay) reply.header('idempotent-replayed', 'true');
      return reply.type('application/json').send(json);
    });
  });
}

async function authenticate(deps: RestDeps, { headers }: FastifyRequest): Promise<TokenCaller> {
  const auth = await resolveTokenCaller(deps.services, deps.access, headers.authorization);
  if (auth instanceof Problem) throw auth;
  return auth;
}

/** Applies the rate limit and the token's scope. Runs before the body is read, and before an idempotency key is recorded. */
function checkPermission(
  deps: RestDeps,
  { actor, procedures }: Caller,
  procedure: Procedure,
  reply: FastifyReply,
): void {
  const waitSeconds = deps.limits(actor, procedure);
  if (waitSeconds > 0) {
    reply.header('retry-after', waitSeconds);
    throw new Problem('rate-limited', 'This token has exceeded the rate limit. Nothing was done.');
  }
  if (!procedures.has(procedure.name)) {
    deps.log.warn({ actor, address: reply.request.ip, procedure: procedure.name }, 'call refused');
    throw isOpenToTokens(procedure)
      ? new Problem('out-of-scope', `This token may not call ${procedure.name}.`)
      : new Problem('for-persons', `No token may call ${procedure.name}.`);
  }
}

async function callProcedure(
  deps: RestDeps,
  { caller, token }: TokenCaller,
  procedure: Procedure,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<{ json: string; isReplay: boolean }> {
  const input = request.body ?? {};
  if (procedure.input === null && JSON.stringify(input) !== '{}')
    throw new Problem('invalid-input', `${procedure.name} takes no input.`);
  const context = deps.createContext(caller, request, reply);
  const run = async (): Promise<string> => JSON.stringify((await procedure.call(context, input)) ?? null);
  const header = request.headers['idempotency-key'];
  if (header === undefined || !procedure.isMutation) return { json: await run(), isReplay: false };

  // The IETF draft quotes the value; most clients do not.
  const key = String(header).replace(/^"(.*)"$/, '$1');
  if (!IDEMPOTENCY_KEY.test(key))
    throw new Problem('invalid-input', 'An Idempotency-Key has 1 to 255 ASCII characters and no space.');
  // Validate first, so that invalid input does not consume the key.
  const parsed = await procedure.input?.safeParseAsync(input);
  if (parsed?.error) throw new TRPCError({ code: 'BAD_REQUEST', cause: parsed.error });
  const { name, storesResponse } = procedure;
  const idempotentCall = { token, key, actor: caller.actor, procedure: name, storesResponse, input };
  return deps.services.tokens.runIdempotent(idempotentCall, run);
}

const DISCARD_TIMEOUT_MS = 5_000;

/** A client that is still sending when the connection closes sees a reset instead of the response. */
async function discardBody({ raw }: FastifyRequest): Promise<void> {
  await finished(raw.resume(), { signal: AbortSignal.timeout(DISCARD_TIMEOUT_MS) }).catch(() => {});
}

function sendProblem(
  error: Error,
  request: FastifyRequest,
  reply: FastifyReply,
  { log, warn }: RestDeps,
): FastifyReply {
  const problem = toProblemBody(error);
  const procedure = (request.params as { '*'?: string })['*'];
  if (problem.code === 'invalid-input') warn({ address: request.ip, procedure }, 'invalid input');
  if (problem.code === 'fault') {
    const { stack } = error.cause instanceof Error ? error.cause : error;
    log.error({ procedure, error: error.message, stack }, 'fault');
  }
  if (problem.code === 'no-token') {
    // RFC 6750 §3.1: no error code for a request without a token.
    const hasToken = /^Bearer /i.test(request.headers.authorization ?? '');
    reply.header('www-authenticate', `Bearer realm="sealgate"${hasToken ? ', error="invalid_token"' : ''}`);
    if (hasToken) warn({ address: request.ip }, 'token refused');
  }
  if (problem.code === 'out-of-scope')
    reply.header('www-authenticate', 'Bearer realm="sealgate", error="insufficient_scope"');
  if (problem.code === 'wrong-method') reply.header('allow', 'POST');
  // RFC 9457 §4.2.1: without a type, the title is the status phrase.
  const body = JSON.stringify({ title: STATUS_CODES[problem.status], ...problem });
  return reply.code(problem.status).type('application/problem+json').send(body);
}
