/** Serves a method of SignInPort as a route of the session process. */
import type { FastifyInstance, FastifyReply } from 'fastify';
import type { Method, Request, Result } from '#node/platform/ipc/port.ts';
import type { SignInPort } from './session.ts';

/** A handler returns this to reject its request with status 403. */
export const MALFORMED = Symbol('malformed');

/** A signed-in browser can reach these routes through the proxy, so a handler that is allowed then must validate its request. */
export function serveSignInCall<Name extends Method<SignInPort>>(
  app: FastifyInstance,
  method: Name,
  handle: (
    request: Request<SignInPort[Name]>,
    reply: FastifyReply,
  ) => Promise<Result<SignInPort[Name]> | typeof MALFORMED>,
): void {
  app.post(`/${method}`, async ({ body }, reply) => {
    const result = await handle(body as Request<SignInPort[Name]>, reply);
    return result === MALFORMED ? reply.code(403).send() : { result };
  });
}
