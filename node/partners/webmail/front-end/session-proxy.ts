/** Sends requests to a session's process over its socket. */
import { request as httpRequest, type IncomingMessage } from 'node:http';
import type { FastifyReply, FastifyRequest } from 'fastify';
import type { Language } from '#domain/kernel/language.ts';
import { KEY_HEADER, LANGUAGE_HEADER, type SignInForm } from '#node/partners/webmail/session/session.ts';
import type { SessionHandle } from './front-end-calls.ts';

/** Returns null for a wrong password. `isComplete` is false if a second factor is required. */
export function openSession(
  { socket, key }: SessionHandle,
  form: SignInForm,
): Promise<{ readonly isComplete: boolean } | null> {
  return new Promise((resolve, reject) => {
    const body = JSON.stringify(form);
    const headers = {
      'content-type': 'application/json',
      'content-length': Buffer.byteLength(body),
      [KEY_HEADER]: key,
    };
    const upstream = httpRequest({ socketPath: socket, method: 'POST', path: '/open', headers });
    upstream.once('response', (response) => {
      response.resume();
      if (response.statusCode === 403) resolve(null);
      else if (response.statusCode === 204) resolve({ isComplete: true });
      else if (response.statusCode === 202) resolve({ isComplete: false });
      else reject(new Error(`session process responded with status ${response.statusCode}`));
    });
    upstream.once('error', reject);
    upstream.end(body);
  });
}

/** Relays the session's response. Returns false, without responding, if the session has ended. */
export async function proxyRequest(
  session: SessionHandle,
  language: Language,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<boolean> {
  const response = await forwardRequest(session, language, request);
  if (response === null) return false;
  const { connection: _, 'transfer-encoding': __, ...headers } = response.headers;
  // Release the upstream response if the browser disconnects.
  reply.raw.once('close', () => response.destroy());
  reply
    .code(response.statusCode ?? 502)
    .headers(headers)
    .send(response);
  return true;
}

function forwardRequest(
  { socket, key }: SessionHandle,
  language: Language,
  request: FastifyRequest,
): Promise<IncomingMessage | null> {
  return new Promise((resolve) => {
    const { cookie: _, connection: __, ...headers } = request.headers;
    const upstream = httpRequest({
      socketPath: socket,
      method: request.method,
      path: request.url,
      headers: { ...headers, [KEY_HEADER]: key, [LANGUAGE_HEADER]: language },
    });
    upstream.once('response', resolve);
    upstream.on('error', () => resolve(null));
    request.raw.once('close', () => {
      if (!request.raw.complete) upstream.destroy();
    });
    request.raw.pipe(upstream);
  });
}
