/**
 * Checks made before a request's body is read: it must come from our own UI and, if it is large, from a signed-in
 * operator.
 *
 * CSRF protection: browsers send no custom header across origins without a CORS preflight, which we never allow;
 * `Sec-Fetch-Site`, if present, must be `same-origin`; and the cookie is SameSite=Strict.
 */
import type { FastifyRequest } from 'fastify';

/** Sent with every call from the admin UI and the command line. */
export const REQUEST_HEADER = 'x-sealgate-request';
/** Sent with every call from the admin UI: the key that decrypts its session cookie (session-cookie.ts). */
export const BROWSER_KEY_HEADER = 'x-sealgate-browser-key';
/** Sent by the UI when the user has been inactive. Such a call does not keep the session alive. */
export const IDLE_HEADER = 'x-sealgate-idle';
/** Sent by the command line for an operator with 2FA: a random ID for this run, a space and the code. */
export const CODE_HEADER = 'x-sealgate-code';
/** The point in time that a request asks about: an event log position or a time (node/admin/audit/point-in-time.ts). */
export const AT_HEADER = 'x-sealgate-at';
/** Refuses a change that would raise the log format, so that the client can warn first (downgrade-guard.ts). */
export const KEEP_FORMAT_HEADER = 'x-sealgate-keep-format';
/** In the response to a change: the comma-separated names of the gateways that lack it (unconfirmed-change.ts). */
export const UNCONFIRMED_HEADER = 'x-sealgate-unconfirmed';
/** Accompanies UNCONFIRMED_HEADER if those gateways may still deliver a message that the change has stopped. */
export const MAY_DELIVER_HEADER = 'x-sealgate-may-deliver';

/** The system user who runs the command line. Trusted only on its socket. */
export const SYSTEM_USER_HEADER = 'x-sealgate-system-user';

export const ANONYMOUS_BODY_BYTES_MAX = 16 * 1024; // Enough for a sign-in.
export const BODY_BYTES_MAX = 15 * 1024 * 1024; // A 10 MB file as base64, plus some overhead.
export const REQUEST_TOO_LARGE = 'The file or other input is larger than 10 MB.';

/** Returns the HTTP status and the reason with which to reject the request, or null if it may proceed. */
export async function findRejection(
  request: FastifyRequest,
  isSignedIn: () => Promise<boolean>,
): Promise<readonly [number, string] | null> {
  const site = request.headers['sec-fetch-site'];
  if (site !== undefined && site !== 'same-origin') return [403, 'request from another site'];
  if (request.method === 'GET' || request.method === 'HEAD') return null;
  if (request.method !== 'POST') return [405, 'method not allowed'];
  if (request.headers[REQUEST_HEADER] === undefined) return [403, `header ${REQUEST_HEADER} is missing`];
  const length = request.headers['content-length'];
  if (length === undefined) return [411, 'length required'];
  if (Number(length) > ANONYMOUS_BODY_BYTES_MAX && !(await isSignedIn())) return [413, 'sign in first'];
  return null;
}
