/**
 * The cookie that carries an operator's session token.
 *
 * Browsers send a cookie to every port of its host, and so to webmail or the portal if they share the admin UI's name.
 * The admin UI therefore keeps a random key in its local storage, which belongs to one port, and sends it with each call.
 * The token in the cookie is encrypted with that key, so the cookie alone is useless. A script that sends no key gets
 * the token itself.
 */
import { createCipheriv, createDecipheriv, createHash, randomBytes } from 'node:crypto';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { BROWSER_KEY_HEADER } from './request-guard.ts';

/** A session token has no dot. */
const ENCRYPTED = 'encrypted.';
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

export interface SessionCookie {
  readToken(request: FastifyRequest): string | null;
  /** Null removes the cookie. */
  setToken(reply: FastifyReply, token: string | null): void;
}

/** In demo mode the cookie stays plain, because the browser loads the demo mailbox's frames and files without the key. */
export function createSessionCookie({
  isTls,
  isDemo,
}: {
  isTls: () => boolean;
  isDemo: boolean;
}): SessionCookie {
  // The prefix makes browsers accept the cookie only from this host over TLS (RFC 6265bis §4.1.3.2). A trusted proxy
  // that terminates TLS says so in X-Forwarded-Proto.
  const cookieOptions = ({ protocol }: FastifyRequest) =>
    isTls() || protocol === 'https'
      ? { name: '__Host-sealgate', attributes: '; Secure' }
      : { name: 'sealgate', attributes: '' };
  return {
    readToken(request) {
      for (const pair of (request.headers.cookie ?? '').split(';')) {
        const [name, value] = pair.trim().split('=');
        if (name !== cookieOptions(request).name || !value) continue;
        return value.startsWith(ENCRYPTED) ? decrypt(value, readBrowserKey(request)) : value;
      }
      return null;
    },
    setToken(reply, token) {
      const { name, attributes } = cookieOptions(reply.request);
      const key = isDemo ? null : readBrowserKey(reply.request);
      const value = token !== null && key ? encrypt(token, key) : (token ?? '');
      const expiry = token === null ? '; Max-Age=0' : '';
      reply.header('set-cookie', `${name}=${value}; Path=/; HttpOnly; SameSite=Strict${attributes}${expiry}`);
    },
  };
}

function readBrowserKey({ headers }: FastifyRequest): Buffer | null {
  const key = headers[BROWSER_KEY_HEADER];
  return typeof key === 'string' ? createHash('sha256').update(key).digest() : null;
}

function encrypt(token: string, key: Buffer): string {
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv('aes-256-gcm', key, nonce);
  const parts = [nonce, cipher.update(token), cipher.final(), cipher.getAuthTag()];
  return ENCRYPTED + Buffer.concat(parts).toString('base64url');
}

function decrypt(value: string, key: Buffer | null): string | null {
  const bytes = Buffer.from(value.slice(ENCRYPTED.length), 'base64url');
  if (!key || bytes.length < NONCE_BYTES + TAG_BYTES) return null;
  const decipher = createDecipheriv('aes-256-gcm', key, bytes.subarray(0, NONCE_BYTES));
  decipher.setAuthTag(bytes.subarray(-TAG_BYTES));
  const token = decipher.update(bytes.subarray(NONCE_BYTES, -TAG_BYTES));
  try {
    decipher.final();
    return token.toString();
  } catch {
    return null;
  }
}
