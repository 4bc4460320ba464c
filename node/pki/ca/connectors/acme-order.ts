/**
 * An open ACME order as stored in the log (an external request's `resume`), so that any gateway can continue it and
 * reply to the CA's challenge email.
 */
import { createHash } from 'node:crypto';
import { z } from 'zod';

const orderSchema = z.object({
  /** The order's URL, and the key thumbprint of the account that placed it. */
  url: z.string(),
  account: z.string(),
  /** Whether the two token parts are joined as bytes or as text. RFC 8823 §3 (6.) does not say, and CAs differ. */
  joined: z.enum(['octets', 'text']),
  /** From the CA's challenge object: the sender of the challenge email and the second part of the token. */
  challenge: z.object({ url: z.string(), from: z.string(), token: z.string() }).optional(),
  /** Why an apparent challenge email was rejected. */
  problem: z.string().optional(),
  /** The spool name of the challenge email that was answered, and the response. */
  answered: z.object({ mail: z.string(), response: z.string(), atMs: z.number() }).optional(),
});
export type StoredOrder = z.infer<typeof orderSchema>;

/** Returns null if `resume` is not an order. */
export function readOrder(resume: string): StoredOrder | null {
  return resume.startsWith('{') ? (orderSchema.safeParse(JSON.parse(resume)).data ?? null) : null;
}

export const serializeOrder = (order: StoredOrder): string => JSON.stringify(order);

/** RFC 8823 §3 (6.), RFC 8555 §8.1. `tokenPart1` is the part of the token that arrived by email. */
export function computeChallengeResponse(
  { account, joined, challenge }: StoredOrder,
  tokenPart1: string,
): string {
  const parts = [tokenPart1, challenge?.token ?? ''];
  const joinAsBytes = (): Buffer => Buffer.concat(parts.map((part) => Buffer.from(part, 'base64url')));
  const token = joined === 'text' ? parts.join('') : joinAsBytes().toString('base64url');
  return createHash('sha256').update(`${token}.${account}`).digest('base64url');
}
