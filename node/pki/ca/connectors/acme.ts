/**
 * ACME for email addresses: RFC 8555 §7.4 and §7.5, with the identifier and challenge of RFC 8823 §3.
 *
 *   order → authorization ┄ challenge email answered (node/mail/pipeline/plan/acme-challenge.ts) ┄ ready → certificate
 *
 * Each attempt advances the order as far as it can. Until the challenge email arrives only the order is polled, because
 * reading the authorization may trigger another email.
 */
import { z } from 'zod';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { RevocationReason } from '#domain/pki/certificates/certificate.ts';
import { readCertificateFile } from '#node/formats/crypto/key-file.ts';
import {
  AcmeError,
  type AcmeSession,
  httpsUrl,
  openSession,
  type Problem,
  parseJsonBody,
  problemSchema,
  toAcmeError,
} from './acme-client.ts';
import { readOrder, type StoredOrder, serializeOrder } from './acme-order.ts';
import type { Connector, EnrolmentRequest, IssuerResponse } from './connector.ts';
import { type HttpResponse, readRetryAfter, toShortLine } from './connector.ts';

const CHALLENGE_POLL_MS = 10 * MINUTE_MS; // The email itself advances the order; this poll only detects that the CA gave up.
const ORDER_POLL_MS = 10_000; // Time for the reply to arrive, or for the certificate to be issued.

/** The HTTP statuses that CAs return for an order that they no longer know. */
const UNKNOWN_ORDER_STATUSES: readonly number[] = [400, 401, 403, 404, 410];
/** Problems that are not specific to this user (RFC 8555 §6.7). */
const SERVER_PROBLEMS =
  /^(?:rateLimited|serverInternal|unsupportedIdentifier|unauthorized|accountDoesNotExist|externalAccountRequired|userActionRequired)$/;

/** RFC 5280 §5.3.1: the reasons that a subscriber may give. */
const REASON_CODES: Partial<Record<RevocationReason, number>> = {
  keyCompromise: 1,
  affiliationChanged: 3,
  superseded: 4,
  cessationOfOperation: 5,
};

const orderSchema = z.object({
  status: z.enum(['pending', 'ready', 'processing', 'valid', 'invalid']),
  authorizations: z.array(httpsUrl).min(1),
  finalize: httpsUrl,
  certificate: httpsUrl.optional(),
  error: problemSchema.optional(),
});
const authorizationSchema = z.object({
  status: z.string(),
  challenges: z.array(
    z.looseObject({ type: z.string(), url: httpsUrl.optional(), error: problemSchema.optional() }),
  ),
});
const mailChallengeSchema = z.object({
  type: z.literal('email-reply-00'),
  url: httpsUrl,
  from: z.string(),
  token: z.string(),
});

interface Attempt {
  readonly session: AcmeSession;
  readonly enrolment: EnrolmentRequest;
  readonly atMs: number;
}

type Order = z.infer<typeof orderSchema> & { readonly retryAtMs: number | null };

const enrol: Connector['enrol'] = async (ports, issuer, request) => {
  if (!issuer.account) throw new Error('the ACME CA has no account');
  try {
    const session = await openSession(ports, issuer, issuer.account);
    return await resumeOrder({ session, enrolment: request, atMs: ports.nowMs() });
  } catch (error) {
    if (error instanceof AcmeError) return error.response;
    throw error;
  }
};

/** RFC 8555 §7.6, signed by the account that placed the order. */
const revoke: NonNullable<Connector['revoke']> = async (ports, issuer, { certificate, reason }) => {
  if (!issuer.account) throw new Error('the ACME CA has no account');
  try {
    const session = await openSession(ports, issuer, issuer.account);
    if (!session.revokeCert) return { kind: 'refused', reason: 'the ACME server does not offer revocation' };
    const request = { certificate: Buffer.from(certificate.der).toString('base64url') };
    let result = await session.post(session.revokeCert, { ...request, reason: REASON_CODES[reason] });
    if (!result.ok && result.problem.type === 'badRevocationReason')
      result = await session.post(session.revokeCert, request);
    if (result.ok && !confirmsRevocation(result.response)) throw invalidResponseError();
    if (result.ok || result.problem.type === 'alreadyRevoked') return { kind: 'revoked' };
    const { problem } = result;
    // `unauthorized` concerns only this certificate here.
    if (problem.status >= 400 && problem.status < 500 && problem.status !== 429)
      return { kind: 'refused', reason: problem.reason };
    throw toAcmeError(problem);
  } catch (error) {
    if (error instanceof AcmeError) return error.response;
    throw error;
  }
};

/** A proxy's sign-in or maintenance page, or a problem document, may also come with status 200. */
const confirmsRevocation = (response: HttpResponse): boolean =>
  response.status === 200 &&
  !/^\s*</.test(Buffer.from(response.bytes).toString('utf8')) &&
  !problemSchema.safeParse(parseJsonBody(response)).data?.type;

/** Validates the directory URL that the CA publishes. */
function normalizeUrl(input: string): string | null {
  const url = URL.parse(input.trim());
  if (url?.protocol !== 'https:' || url.username || url.password || url.search || url.hash) return null;
  return url.href;
}

export const acme: Connector = { settings: { user: 'optional' }, normalizeUrl, enrol, revoke };

async function resumeOrder(attempt: Attempt): Promise<IssuerResponse> {
  const { session, enrolment } = attempt;
  const stored = readOrder(enrolment.resume);
  // An order placed by a different account is inaccessible.
  const order = stored?.account === session.thumbprint ? await readOpenOrder(attempt, stored.url) : null;
  if (!stored || !order) return placeOrder(attempt, 'octets');
  if (order.status !== 'invalid') return advanceOrder(attempt, stored, order);
  if (stored.answered && stored.joined === 'octets') return placeOrder(attempt, 'text');
  return { kind: 'refused', reason: await invalidOrderReason(attempt, order) };
}

async function placeOrder(attempt: Attempt, joined: StoredOrder['joined']): Promise<IssuerResponse> {
  const { session, enrolment } = attempt;
  const identifiers = [{ type: 'email', value: enrolment.address }];
  const response = await post(attempt, session.newOrder, { identifiers });
  const url = httpsUrl.safeParse(response.headers.location?.[0]).data;
  if (url === undefined) throw invalidResponseError();
  const stored = { url, account: session.thumbprint, joined };
  if (enrolment.resume === '') return advanceOrder(attempt, stored, parseOrder(attempt, response));
  // Record the new order first: reading the authorization triggers the email, which would otherwise be answered for the
  // previous order. If a CA keeps forgetting orders, new ones are placed with increasing delay.
  const since = joined === 'text' && { sinceMs: attempt.atMs };
  return { kind: 'pending', askAtMs: attempt.atMs, resume: serializeOrder(stored), ...since };
}

async function advanceOrder(attempt: Attempt, stored: StoredOrder, order: Order): Promise<IssuerResponse> {
  switch (order.status) {
    case 'pending':
      return completeChallenge(attempt, stored, order);
    case 'ready': {
      const csr = Buffer.from(attempt.enrolment.csr).toString('base64url');
      const next = parseOrder(attempt, await post(attempt, order.finalize, { csr }));
      // If the order is still `ready`, give the CA time before finalising again.
      return next.status === 'ready' ? pollLater(attempt, stored, next) : advanceOrder(attempt, stored, next);
    }
    case 'processing':
      return pollLater(attempt, stored, order);
    case 'valid': {
      if (order.certificate === undefined) throw invalidResponseError();
      const response = await post(attempt, order.certificate, null);
      return { kind: 'issued', certificates: readCertificateFile(response.bytes).map(({ der }) => der) };
    }
    case 'invalid':
      return { kind: 'refused', reason: await invalidOrderReason(attempt, order) };
  }
}

/** RFC 8823 §3 (3.) and (7.) */
async function completeChallenge(
  attempt: Attempt,
  stored: StoredOrder,
  order: Order,
): Promise<IssuerResponse> {
  if (stored.answered && stored.challenge) {
    await attempt.session.post(stored.challenge.url, {}); // Safe to repeat (RFC 8555 §8.2). The order reports the result.
    return pollLater(attempt, stored, order);
  }
  const retry = { retryAtMs: attempt.atMs + CHALLENGE_POLL_MS };
  if (stored.challenge) return pollLater(attempt, stored, retry);
  const { status, challenges } = await fetchAuthorization(attempt, order);
  if (status === 'valid') return pollLater(attempt, stored, order);
  const found = challenges.flatMap((item) => mailChallengeSchema.safeParse(item).data ?? []);
  if (!found[0])
    throw new AcmeError({ kind: 'failed', reason: 'the server offers no email challenge (RFC 8823)' });
  const { url, from, token } = found[0];
  return pollLater(attempt, { ...stored, challenge: { url, from, token } }, retry);
}

function describeOrder({ challenge, problem, answered }: StoredOrder): string {
  if (answered || !challenge) return 'the CA has not completed the order';
  return problem === undefined
    ? 'the address validation message has not arrived'
    : `the address validation message was not accepted: ${problem}`;
}

function pollLater(
  { atMs }: Attempt,
  stored: StoredOrder,
  { retryAtMs }: Pick<Order, 'retryAtMs'>,
): IssuerResponse {
  const resume = serializeOrder(stored);
  const since = stored.answered && { sinceMs: stored.answered.atMs };
  return {
    kind: 'pending',
    askAtMs: retryAtMs ?? atMs + ORDER_POLL_MS,
    resume,
    status: describeOrder(stored),
    ...since,
  };
}

/** Returns null if the CA no longer knows the order. */
async function readOpenOrder(attempt: Attempt, url: string): Promise<Order | null> {
  const result = await attempt.session.post(url, null);
  if (result.ok) return parseOrder(attempt, result.response);
  if (UNKNOWN_ORDER_STATUSES.includes(result.problem.status) && result.problem.type !== 'rateLimited')
    return null;
  throw toAcmeError(result.problem);
}

async function fetchAuthorization(
  attempt: Attempt,
  { authorizations }: Order,
): Promise<z.infer<typeof authorizationSchema>> {
  const parsed = authorizationSchema.safeParse(parseJsonBody(await post(attempt, authorizations[0]!, null)));
  if (!parsed.success) throw invalidResponseError();
  return parsed.data;
}

/** RFC 8555 §8: the reason is in the challenge or in the order. */
async function invalidOrderReason(attempt: Attempt, order: Order): Promise<string> {
  const { challenges } = await fetchAuthorization(attempt, order);
  const problems = [order.error, ...challenges.map(({ error }) => error)];
  const detail = problems
    .map((item) => toShortLine(item?.detail || item?.type || ''))
    .find((item) => item !== '');
  return detail ?? 'the order failed; the server gave no reason';
}

async function post({ session }: Attempt, url: string, payload: object | null): Promise<HttpResponse> {
  const result = await session.post(url, payload);
  if (result.ok) return result.response;
  const { problem } = result;
  throw isServerProblem(problem)
    ? toAcmeError(problem)
    : new AcmeError({ kind: 'refused', reason: problem.reason });
}

const isServerProblem = ({ status, type }: Problem): boolean =>
  status < 400 || status >= 500 || status === 429 || SERVER_PROBLEMS.test(type);

function parseOrder({ atMs }: Attempt, response: HttpResponse): Order {
  const parsed = orderSchema.safeParse(parseJsonBody(response));
  if (!parsed.success) throw invalidResponseError();
  return { ...parsed.data, retryAtMs: readRetryAfter(response, atMs) };
}

const invalidResponseError = (): AcmeError =>
  new AcmeError({ kind: 'failed', reason: 'the response is not valid ACME (RFC 8555)' });
