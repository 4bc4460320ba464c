/** Serves a method of LinkPort on its route. */
import type { FastifyInstance, FastifyReply, FastifyRequest, RouteShorthandOptions } from 'fastify';
import { LINK_ROUTES, type LinkPort, type SealedContent } from '#node/partners/webmail/protocol/link-port.ts';
import type { Method, Request, Result } from '#node/platform/ipc/port.ts';

/** The handler must validate the query and the body. */
type RouteRequest<Sent> = FastifyRequest<{
  Params: Sent extends { params: infer Params } ? Params : unknown;
  Querystring: Sent extends { query: infer Query } ? Partial<Query> : unknown;
}>;

/** A handler returns a JSON response, and sends any other itself. */
type RouteResponse<Value> = undefined extends Value ? unknown : Value extends SealedContent ? unknown : Value;

export function serveRoute<Name extends Method<LinkPort>>(
  app: FastifyInstance,
  name: Name,
  handler: (
    request: RouteRequest<Request<LinkPort[Name]>>,
    reply: FastifyReply,
  ) => Promise<RouteResponse<Result<LinkPort[Name]>>>,
  options: Pick<RouteShorthandOptions, 'bodyLimit'> = {},
): void {
  const { method, path } = LINK_ROUTES[name];
  app.route({ ...options, method, url: path, handler: (request, reply) => handler(request as never, reply) });
}
