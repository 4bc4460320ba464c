/** Orders of the ACME test server, and how it validates the reply to its email: RFC 8555 §7.4 and §7.5, RFC 8823 §3. */
import { createHash, randomBytes } from 'node:crypto';
import { type Payload, problem, type Signed } from './acme-accounts.ts';

export interface Order {
  readonly address: string;
  readonly account: string;
  /** The two parts of the token: one sent by email, and one over HTTPS. */
  readonly parts: readonly [string, string];
  status: 'pending' | 'ready' | 'processing' | 'valid' | 'invalid';
  problem: Payload | null;
  /** RFC 8823 §3 (7.): the client has reported that it replied. */
  hasClientReplied: boolean;
  response: string | null;
  certificate: string;
  /** The reason code, once the certificate is revoked. */
  revokedFor?: number;
}

const part = (): string => randomBytes(16).toString('base64url');

/** Null if it is not for an email address. */
export function newOrder({ account, payload }: Signed): Order | null {
  const [identifier] = payload.identifiers as { type: string; value: string }[];
  if (identifier?.type !== 'email') return null;
  const parts = [part(), part()] as const;
  const open = { problem: null, hasClientReplied: false, response: null, certificate: '' };
  return { address: identifier.value, account, parts, status: 'pending', ...open };
}

export function validateOrder(order: Order, joined: 'octets' | 'text'): void {
  if (order.status !== 'pending' || !order.hasClientReplied || order.response === null) return;
  const bytes = Buffer.concat(order.parts.map((encoded) => Buffer.from(encoded, 'base64url')));
  const token = joined === 'text' ? order.parts.join('') : bytes.toString('base64url');
  const expected = createHash('sha256').update(`${token}.${order.account}`).digest('base64url');
  order.status = order.response === expected ? 'ready' : 'invalid';
  if (order.status === 'invalid') order.problem = problem('incorrectResponse', 'The response is another one');
}

/** As the client sees it; `id`: its number. */
export const orderBody = (order: Order, origin: string, id: number | string): Payload => ({
  status: order.status,
  identifiers: [{ type: 'email', value: order.address }],
  authorizations: [`${origin}/authorization/${id}`],
  finalize: `${origin}/finalize/${id}`,
  ...(order.status === 'valid' && { certificate: `${origin}/certificate/${id}` }),
});

export function authorizationBody(order: Order, origin: string, id: string, from: string): Payload {
  const [, token] = order.parts;
  const error = order.problem && { error: order.problem };
  const challenge = { type: 'email-reply-00', url: `${origin}/challenge/${id}`, from, token, ...error };
  const status = order.status === 'ready' ? 'valid' : order.status;
  return { status, challenges: [{ type: 'other-00' }, challenge] };
}

/** RFC 8823 §3.2: the challenge token, and the response in the message. */
export function parseChallengeResponse(mail: string): { readonly token: string; readonly response: string } {
  const token = /^Subject: Re: ACME:\s+(\S+)\r$/m.exec(mail)?.[1];
  const block = /^-----BEGIN ACME RESPONSE-----\r\n([\s\S]*?)-----END ACME RESPONSE-----\r$/m;
  const response = block.exec(mail)?.[1]?.replace(/\s/g, '');
  if (!token || !response) throw new Error(`no response to a challenge: ${mail}`);
  return { token, response };
}
