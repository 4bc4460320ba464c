/** Requests to the process of a session, over its socket. */
import { request as ask, type IncomingMessage } from 'node:http';
import type { FastifyReply, FastifyRequest } from 'fastify';
import type { Language } from '#domain/kernel/language.ts';
import { KEY_FIELD, LANGUAGE_FIELD, type SignInForm } from '#node/partners/webmail/session/session.ts';
import type { BegunSession } from './front-end-calls.ts';

/** Null: the password is wrong. Not `isWhole`: a second factor is asked for. */
export function openSession(
  { socket, key }: BegunSession,
  form: SignInForm,
): Promise<{ readonly isWhole: boolean } | null> {
  return new Promise((resolve, reject) => {
    const body = JSON.stringify(form);
    const headers = {
      'content-type': 'application/json',
      'content-length': Buffer.byteLength(body),
      [KEY_FIELD]: key,
    };
    const asked = ask({ socketPath: socket, method: 'POST', path: '/open', headers });
    asked.once('response', (answer) => {
      answer.resume();
      if (answer.statusCode === 403) resolve(null);
      else if (answer.statusCode === 204) resolve({ isWhole: true });
      else if (answer.statusCode === 202) resolve({ isWhole: false });
      else reject(new Error(`a session says ${answer.statusCode}`));
    });
    asked.once('error', reject);
    asked.end(body);
  });
}

/** Answers as the session does. False: it has ended, and nothing was answered. */
export async function passOn(
  session: BegunSession,
  language: Language,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<boolean> {
  const answer = await answerOf(session, language, request);
  if (answer === null) return false;
  const { connection: _, 'transfer-encoding': __, ...told } = answer.headers;
  // A browser that goes away leaves nothing open behind it.
  reply.raw.once('close', () => answer.destroy());
  reply
    .code(answer.statusCode ?? 502)
    .headers(told)
    .send(answer);
  return true;
}

function answerOf(
  { socket, key }: BegunSession,
  language: Language,
  request: FastifyRequest,
): Promise<IncomingMessage | null> {
  return new Promise((resolve) => {
    const { cookie: _, connection: __, ...headers } = request.headers;
    const asked = ask({
      socketPath: socket,
      method: request.method,
      path: request.url,
      headers: { ...headers, [KEY_FIELD]: key, [LANGUAGE_FIELD]: language },
    });
    asked.once('response', resolve);
    asked.on('error', () => resolve(null));
    request.raw.once('close', () => {
      if (!request.raw.complete) asked.destroy();
    });
    request.raw.pipe(asked);
  });
}
