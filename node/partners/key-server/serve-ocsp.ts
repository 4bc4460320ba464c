/** Public OCSP (RFC 6960 appendix A). Requests are forwarded to `validate`, which responds only for our own CAs' certificates. */

import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { ocspHeaders, parseGetRequest, REQUEST_BYTES_MAX } from '#node/pki/revocation/ocsp-http.ts';
import type { OcspReply } from '#node/pki/revocation/ocsp-responder.ts';
import type { Lookup } from './lookup/rate-limit.ts';
import { sendLookupFailure, sendText } from './responses.ts';

const PATH = '/ocsp';

export interface OcspSource {
  readonly handleOcsp: (request: Uint8Array) => Promise<OcspReply>;
  /** Limited separately from key lookups, because each response must be signed. */
  readonly lookUpStatus: Lookup;
}

export function serveOcsp(app: FastifyInstance, { handleOcsp, lookUpStatus }: OcspSource): void {
  async function respond(
    request: FastifyRequest,
    reply: FastifyReply,
    query: unknown,
  ): Promise<FastifyReply> {
    if (!(query instanceof Uint8Array)) return sendText(reply, 400, 'Not an OCSP request.\n');
    const found = await lookUpStatus(request.ip, () => handleOcsp(query));
    if (found.kind !== 'found') return sendLookupFailure(reply, found);
    return reply
      .headers(ocspHeaders(found.value, request.method, Date.now()))
      .send(Buffer.from(found.value.response));
  }

  app.addContentTypeParser(
    'application/ocsp-request',
    { parseAs: 'buffer', bodyLimit: REQUEST_BYTES_MAX },
    (_request: FastifyRequest, body: string | Buffer, done: (error: null, body: unknown) => void) =>
      done(null, body),
  );
  app.post(PATH, (request, reply) => respond(request, reply, request.body));
  app.get(`${PATH}/*`, (request, reply) =>
    respond(request, reply, parseGetRequest(request.url.slice(PATH.length))),
  );
}
