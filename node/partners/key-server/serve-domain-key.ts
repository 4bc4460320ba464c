/** Serves the statement and keys of a domain that publishes its domain keys (docs/reference/domain-key-discovery.md). */
import type { FastifyInstance } from 'fastify';
import { DOCUMENT_PATH } from '#node/pki/discovery/locations.ts';
import type { KeySource } from './lookup/rate-limit.ts';
import { sendLookupFailure, sendText } from './responses.ts';

export function serveDomainKey(app: FastifyInstance, { keys, lookUp }: KeySource): void {
  app.get<{ Params: { domain: string } }>(`${DOCUMENT_PATH}/:domain`, async ({ ip, params }, reply) => {
    const found = await lookUp(ip, () => keys.domainKeyDocument({ domain: params.domain }));
    if (found.kind !== 'found') return sendLookupFailure(reply, found);
    return sendText(reply.header('cache-control', 'no-cache'), 200, found.value);
  });
}
