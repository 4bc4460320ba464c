/**
 * An order that is open at an ACME authority, as the log keeps it (`resume` of an external request): any gateway can go on
 * with it, and answer the authority's challenge mail.
 */
import { createHash } from 'node:crypto';
import { z } from 'zod';

const orderSchema = z.object({
  /** Its address, and the account that ordered, by the thumbprint of its key. */
  url: z.string(),
  account: z.string(),
  /**
   * How both parts of the token are joined. RFC 8823 §3 (6.) does not say whether as octets or as they are written, and there
   * are authorities of both kinds.
   */
  joined: z.enum(['octets', 'text']),
  /** What the authority said of its mail: from whom it comes, and the second part of the token. */
  challenge: z.object({ url: z.string(), from: z.string(), token: z.string() }).optional(),
  /** Why a mail that seems to be it does not count. */
  problem: z.string().optional(),
  /** The mail that was answered, by its name in the spool, and with what. */
  answered: z.object({ mail: z.string(), response: z.string(), atMs: z.number() }).optional(),
});
export type OpenOrder = z.infer<typeof orderSchema>;

/** Null: it is none. */
export function readOrder(resume: string): OpenOrder | null {
  return resume.startsWith('{') ? (orderSchema.safeParse(JSON.parse(resume)).data ?? null) : null;
}

export const writeOrder = (order: OpenOrder): string => JSON.stringify(order);

/** RFC 8823 §3 (6.), RFC 8555 §8.1. `first`: the part of the token that came by mail. */
export function challengeResponse({ account, joined, challenge }: OpenOrder, first: string): string {
  const parts = [first, challenge?.token ?? ''];
  const octets = (): Buffer => Buffer.concat(parts.map((part) => Buffer.from(part, 'base64url')));
  const token = joined === 'text' ? parts.join('') : octets().toString('base64url');
  return createHash('sha256').update(`${token}.${account}`).digest('base64url');
}
