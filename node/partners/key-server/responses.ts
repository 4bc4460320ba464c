/** The error responses and headers that the routes share. */
import type { FastifyReply } from 'fastify';
import type { LookupResult } from './lookup/rate-limit.ts';

/** A revocation or a new key reaches all clients within an hour. */
export const KEY_AGE_MAX_S = 3600;

/** The same response for anything that is not found. */
export function sendNotFound(reply: FastifyReply): FastifyReply {
  return sendText(reply, 404, 'Not found.\n');
}

export function sendText(reply: FastifyReply, status: number, text: string): FastifyReply {
  return reply.code(status).type('text/plain; charset=utf-8').send(text);
}

export function sendLookupFailure(
  reply: FastifyReply,
  result: Exclude<LookupResult<unknown>, { kind: 'found' }>,
): FastifyReply {
  switch (result.kind) {
    case 'not-found':
      return sendNotFound(reply);
    case 'rate-limited':
      reply.header('retry-after', Math.ceil(result.waitMs / 1000));
      return sendText(reply, 429, 'Too many requests from your address. Please try again later.\n');
    case 'unavailable':
      reply.header('retry-after', 60);
      return sendText(reply, 503, 'Temporarily unavailable. Please try again in a minute.\n');
  }
}

/** Needed by browser-based mail clients. */
export function allowCrossOrigin(reply: FastifyReply): FastifyReply {
  return reply.headers({
    'access-control-allow-origin': '*',
    'cross-origin-resource-policy': 'cross-origin',
  });
}
