/**
 * OCSP for partners (RFC 6960 appendix A), about certificates of our own authorities: questions are passed on to `validate`,
 * which tells strangers about no others.
 */
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { ocspHeaders, questionInPath, REQUEST_BYTES_MAX } from '#node/pki/revocation/ocsp-http.ts';
import type { OcspAnswer } from '#node/pki/revocation/ocsp-responder.ts';
import type { LookUp } from './lookup/rate-limit.ts';
import { sendMissing, sendText } from './responses.ts';

const PATH = '/ocsp';

export interface OcspSource {
  readonly answerOcsp: (request: Uint8Array) => Promise<OcspAnswer>;
  /** Counted apart from questions for keys: each answer is signed. */
  readonly lookUpStatus: LookUp;
}

export function serveOcsp(app: FastifyInstance, { answerOcsp, lookUpStatus }: OcspSource): void {
  async function answer(
    request: FastifyRequest,
    reply: FastifyReply,
    question: unknown,
  ): Promise<FastifyReply> {
    if (!(question instanceof Uint8Array)) return sendText(reply, 400, 'This is no OCSP request.\n');
    const found = await lookUpStatus(request.ip, () => answerOcsp(question));
    if (found.kind !== 'found') return sendMissing(reply, found);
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
  app.post(PATH, (request, reply) => answer(request, reply, request.body));
  app.get(`${PATH}/*`, (request, reply) =>
    answer(request, reply, questionInPath(request.url.slice(PATH.length))),
  );
}
