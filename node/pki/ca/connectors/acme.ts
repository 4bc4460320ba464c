/**
 * ACME for mail addresses: RFC 8555 §7.4 and §7.5, with the identifier and the challenge of RFC 8823 §3.
 *
 *   order → authorization ┄ the authority's mail is answered (node/mail/protect/pipeline/plan/acme-challenge.ts) ┄ ready → certificate
 *
 * Each question goes as far as the authority lets it and leaves the rest to the next one. Until the mail has come only the
 * order is looked at: whoever reads the authorization may be sent another mail.
 */
import { z } from 'zod';
import { certificatesInFile } from '#node/formats/crypto/certificate-file.ts';
import {
  type AcmeSession,
  AcmeTrouble,
  httpsUrl,
  jsonOf,
  openSession,
  type Problem,
  problemSchema,
  troubleOf,
} from './acme-client.ts';
import { type OpenOrder, readOrder, writeOrder } from './acme-order.ts';
import type { CertificateQuestion, Connector, IssuerAnswer } from './connector.ts';
import { type Exchanged, retryAfter, shortLine } from './connector.ts';

const MAIL_MS = 10 * 60_000; // The mail itself brings the order on; this finds out that the authority gave up.
const STEP_MS = 10_000; // Until the answer has travelled, or the certificate is made.

/** Problems that are not about this person (RFC 8555 §6.7). */
const OF_ALL =
  /^(?:rateLimited|serverInternal|unsupportedIdentifier|unauthorized|accountDoesNotExist|externalAccountRequired|userActionRequired)$/;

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

/** What one question works with. */
interface Visit {
  readonly session: AcmeSession;
  readonly question: CertificateQuestion;
  readonly atMs: number;
}

type Order = z.infer<typeof orderSchema> & { readonly askAtMs: number | null };

const ask: Connector['ask'] = async (ports, issuer, question) => {
  if (!issuer.account) throw new Error('an ACME authority without an account');
  try {
    const session = await openSession(ports, issuer, issuer.account);
    return await goOn({ session, question, atMs: ports.nowMs() });
  } catch (error) {
    if (error instanceof AcmeTrouble) return error.answer;
    throw error;
  }
};

/** The address of the directory, as the authority tells it. */
function addressOf(written: string): string | null {
  const url = URL.parse(written.trim());
  if (url?.protocol !== 'https:' || url.username || url.password || url.search || url.hash) return null;
  return url.href;
}

export const acme: Connector = { addressOf, ask };

async function goOn(visit: Visit): Promise<IssuerAnswer> {
  const { session, question } = visit;
  const open = readOrder(question.resume);
  // Another account knows nothing of it.
  const order = open?.account === session.thumbprint ? await readOpenOrder(visit, open.url) : null;
  if (!open || !order) return placeOrder(visit, 'octets');
  if (order.status !== 'invalid') return bringOn(visit, open, order);
  if (open.answered && open.joined === 'octets') return placeOrder(visit, 'text');
  return { kind: 'refused', why: await whyInvalid(visit, order) };
}

async function placeOrder(visit: Visit, joined: OpenOrder['joined']): Promise<IssuerAnswer> {
  const { session, question } = visit;
  const identifiers = [{ type: 'email', value: question.address }];
  const answer = await post(visit, session.newOrder, { identifiers });
  const url = httpsUrl.safeParse(answer.headers.location?.[0]).data;
  if (url === undefined) throw unreadable();
  const open = { url, account: session.thumbprint, joined };
  if (question.resume === '') return bringOn(visit, open, orderIn(visit, answer));
  // Reading the authorization sends the mail. Had the log still the order before this one, it would be answered for that.
  // Of an authority that forgets each order the next one is asked for ever more rarely.
  const since = joined === 'text' && { sinceMs: visit.atMs };
  return { kind: 'later', askAtMs: visit.atMs, resume: writeOrder(open), ...since };
}

async function bringOn(visit: Visit, open: OpenOrder, order: Order): Promise<IssuerAnswer> {
  switch (order.status) {
    case 'pending':
      return prove(visit, open, order);
    case 'ready': {
      const csr = Buffer.from(visit.question.request).toString('base64url');
      const next = orderIn(visit, await post(visit, order.finalize, { csr }));
      // It says so, and is not asked to again before it had time to.
      return next.status === 'ready' ? later(visit, open, next) : bringOn(visit, open, next);
    }
    case 'processing':
      return later(visit, open, order);
    case 'valid': {
      if (order.certificate === undefined) throw unreadable();
      const answer = await post(visit, order.certificate, null);
      return { kind: 'issued', certificates: certificatesInFile(answer.bytes).map(({ der }) => der) };
    }
    case 'invalid':
      return { kind: 'refused', why: await whyInvalid(visit, order) };
  }
}

/** RFC 8823 §3 (3.) and (7.) */
async function prove(visit: Visit, open: OpenOrder, order: Order): Promise<IssuerAnswer> {
  if (open.answered && open.challenge) {
    await visit.session.post(open.challenge.url, {}); // Again, too (RFC 8555 §8.2). What comes of it the order says.
    return later(visit, open, order);
  }
  const waits = { askAtMs: visit.atMs + MAIL_MS };
  if (open.challenge) return later(visit, open, waits);
  const { status, challenges } = await authorizationOf(visit, order);
  if (status === 'valid') return later(visit, open, order);
  const found = challenges.flatMap((one) => mailChallengeSchema.safeParse(one).data ?? []);
  if (!found[0]) throw new AcmeTrouble({ kind: 'failed', why: 'it has no challenge by mail (RFC 8823)' });
  const { url, from, token } = found[0];
  return later(visit, { ...open, challenge: { url, from, token } }, waits);
}

function later({ atMs }: Visit, open: OpenOrder, { askAtMs }: Pick<Order, 'askAtMs'>): IssuerAnswer {
  const resume = writeOrder(open);
  const since = open.answered && { sinceMs: open.answered.atMs };
  return { kind: 'later', askAtMs: askAtMs ?? atMs + STEP_MS, resume, ...since };
}

/** Null: the authority does not know it any more. */
async function readOpenOrder(visit: Visit, url: string): Promise<Order | null> {
  const reply = await visit.session.post(url, null);
  if (reply.ok) return orderIn(visit, reply.answer);
  if (/^(?:404|410|403|401|400)$/.test(`${reply.problem.status}`) && reply.problem.type !== 'rateLimited')
    return null;
  throw troubleOf(reply.problem);
}

async function authorizationOf(
  visit: Visit,
  { authorizations }: Order,
): Promise<z.infer<typeof authorizationSchema>> {
  const read = authorizationSchema.safeParse(jsonOf(await post(visit, authorizations[0]!, null)));
  if (!read.success) throw unreadable();
  return read.data;
}

/** RFC 8555 §8: the reason stands with the challenge, or with the order. */
async function whyInvalid(visit: Visit, order: Order): Promise<string> {
  const { challenges } = await authorizationOf(visit, order);
  const problems = [order.error, ...challenges.map(({ error }) => error)];
  const detail = problems.map((one) => shortLine(one?.detail || one?.type || '')).find((one) => one !== '');
  return detail ?? 'the order has ended, and it does not say why';
}

async function post({ session }: Visit, url: string, payload: object | null): Promise<Exchanged> {
  const reply = await session.post(url, payload);
  if (reply.ok) return reply.answer;
  const { problem } = reply;
  throw isOfAll(problem) ? troubleOf(problem) : new AcmeTrouble({ kind: 'refused', why: problem.why });
}

const isOfAll = ({ status, type }: Problem): boolean => status >= 500 || status === 429 || OF_ALL.test(type);

function orderIn({ atMs }: Visit, answer: Exchanged): Order {
  const read = orderSchema.safeParse(jsonOf(answer));
  if (!read.success) throw unreadable();
  return { ...read.data, askAtMs: retryAfter(answer, atMs) };
}

const unreadable = (): AcmeTrouble =>
  new AcmeTrouble({ kind: 'failed', why: 'its answer is not as ACME has it (RFC 8555)' });
