/**
 * What a partner has set up at a mailbox beside the password, and when the partner was there: the second factor, sign-ins, the end of
 * the account. What names a person or a place is sealed to the mailbox's own key. Pure; merged with another server's in any order.
 */
import { z } from 'zod';

const SIGN_INS_MAX = 20;

const atMs = z.number().int().nonnegative();

const signInSchema = z.object({
  id: z.string().regex(/^[0-9a-f]{16}$/),
  /** The webmail server that had the session. */
  server: z.string().max(40),
  atMs,
  /** Browser and network address, a sealed box. */
  about: z.string().max(4000),
  /** Null: it was not ended that anybody knows; its process may have ended with its server. */
  endedAtMs: atMs.nullable(),
});

export const ownerRowSchema = z.object({
  /** `sealed`: a box for `publicKey`, null when it was taken off; it counts for a mailbox with this key only. */
  second: z
    .object({
      sealed: z.string().max(40_000).nullable(),
      publicKey: z.string().max(43),
      atMs,
      /** `secondRemoved` of the mailbox's record when the session began in which it was set up. */
      afterRemoval: z.number().int().nonnegative().optional(),
    })
    .nullable(),
  /** Newest first. */
  signIns: z.array(signInSchema).max(SIGN_INS_MAX),
  /** The owner has closed the account as it was under this password from inside; a later one opens it again. */
  closedSeries: z.number().int().nonnegative(),
});

export type SignIn = Readonly<z.infer<typeof signInSchema>>;
export type OwnerRow = Readonly<z.infer<typeof ownerRowSchema>>;

export const NO_OWNER_ROW: OwnerRow = { second: null, signIns: [], closedSeries: 0 };

const removalBefore = (second: OwnerRow['second']): number => second?.afterRemoval ?? 0;

/** Null: none that counts. */
export const secondFactorOf = (owner: OwnerRow | undefined, publicKey: string): string | null =>
  owner?.second?.publicKey === publicKey ? owner.second.sealed : null;

/** `removed`: `secondRemoved` of the mailbox's record. No clock decides whether a second factor came before or after. */
export function mergeOwnerRows(
  known: OwnerRow = NO_OWNER_ROW,
  other: OwnerRow = NO_OWNER_ROW,
  removed = 0,
): OwnerRow {
  const [one, two] = [known.second, other.second];
  const later = removalBefore(two) - removalBefore(one) || (two?.atMs ?? 0) - (one?.atMs ?? 0);
  const last = later > 0 ? two : one;
  const second = removalBefore(last) < removed ? null : last;
  const byId = new Map<string, SignIn>();
  for (const one of [...known.signIns, ...other.signIns]) {
    const same = byId.get(one.id);
    const ends = [same?.endedAtMs, one.endedAtMs].filter((end) => typeof end === 'number');
    byId.set(one.id, { ...one, endedAtMs: ends.length === 0 ? null : Math.min(...ends) });
  }
  const signIns = [...byId.values()]
    .sort((a, b) => b.atMs - a.atMs || (a.id < b.id ? 1 : -1))
    .slice(0, SIGN_INS_MAX);
  return { second, signIns, closedSeries: Math.max(known.closedSeries, other.closedSeries) };
}
