/** Requests between the gateways' admin servers. They travel through `peer` as JSON, and `ask` names their kind. */

import { z } from 'zod';
import { parseJsonOrNull } from '#domain/kernel/parse-json.ts';
import type { Message } from '#domain/kernel/text/message.ts';
import { PEER_QUERY_TIMEOUT_MS, type PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';

/** One kind of request. Its name and fields are a protocol between releases: fields may only be added. */
export interface PeerRequest<Params, Result, Parsed = Params> {
  readonly name: string;
  readonly params: z.ZodType<Parsed, Params>;
  readonly result: z.ZodType<Result>;
}

const messageSchema: z.ZodType<Message> = z.lazy(() => {
  const part = z.union([z.string(), messageSchema]);
  const params = z.record(z.string(), z.union([part, z.number(), z.array(part)]));
  return z.object({ code: z.string(), params: params.exactOptional() });
});

/** The code of a refusal in a response. Earlier versions send none, and a malformed one is ignored. */
export const peerMessageCode = messageSchema.optional().catch(undefined);

export function definePeerRequest<Params extends object, Result, Parsed>(
  name: string,
  params: z.ZodType<Parsed, Params>,
  result: z.ZodType<Result>,
): PeerRequest<Params, Result, Parsed> {
  return { name, params, result };
}

/** Returns null if the gateway does not respond in time, does not know the request, or sends an invalid response. */
export async function sendRequest<Params, Result>(
  peerProxy: Pick<PeerProxyClient, 'adminRequest'>,
  node: string,
  { name, result }: PeerRequest<Params, Result, unknown>,
  params: NoInfer<Params> & { readonly ask?: never },
  timeoutMs: number = PEER_QUERY_TIMEOUT_MS,
): Promise<Result | null> {
  const response = await peerProxy.adminRequest(node, JSON.stringify({ ask: name, ...params }), timeoutMs);
  return result.safeParse(parseJsonOrNull(response ?? 'null')).data ?? null;
}

export interface PeerHandler {
  readonly name: string;
  /** Validates the parameters first. */
  respond(params: unknown): Promise<unknown>;
}

const malformedRequestError = (): Error => Object.assign(new Error('not understood'), { code: 'malformed' });

export function peerHandler<Result, Parsed>(
  request: PeerRequest<unknown, Result, Parsed>,
  handle: (params: NoInfer<Parsed>) => NoInfer<Result> | Promise<NoInfer<Result>>,
): PeerHandler {
  return {
    name: request.name,
    async respond(params) {
      const parsed = request.params.safeParse(params);
      if (!parsed.success) throw malformedRequestError();
      return handle(parsed.data);
    },
  };
}

/** Serves exactly the requests of these handlers. Any other, or an invalid one, rejects with the code `malformed`. */
export function createPeerRequestDispatcher(
  handlers: readonly PeerHandler[],
): (request: unknown) => Promise<unknown> {
  const table = new Map<unknown, PeerHandler>();
  for (const handler of handlers) {
    if (table.has(handler.name)) throw new Error(`the peer request ${handler.name} has two handlers`);
    table.set(handler.name, handler);
  }
  return async (request) => {
    const { ask, ...params } = (request ?? {}) as { readonly ask?: unknown };
    const handler = table.get(ask);
    if (!handler) throw malformedRequestError();
    return handler.respond(params);
  };
}
