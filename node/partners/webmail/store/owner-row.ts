/**
 * The part of a mailbox's state that the partner controls, apart from the password: second factor, sign-in history and
 * account closure. Personal data is sealed to the mailbox key. Pure; rows from two servers can be merged in any order.
 */
import { z } from 'zod';

const SIGN_INS_MAX = 20;

const timestampSchema = z.number().int().nonnegative();

const signInSchema = z.object({
  id: z.string().regex(/^[0-9a-f]{16}$/),
  /** The webmail server that had the session. */
  server: z.string().max(40),
  atMs: timestampSchema,
  /** The browser and IP address, encrypted to the mailbox key. */
  about: z.string().max(4000),
  /** Null if no end was recorded, though the process may have died with its server. */
  endedAtMs: timestampSchema.nullable(),
});

export const ownerRowSchema = z.object({
  /** The second factor, encrypted to `publicKey`; `sealed` is null if it was removed. Applies only while the mailbox has that key. */
  second: z
    .object({
      sealed: z.string().max(40_000).nullable(),
      publicKey: z.string().max(43),
      atMs: timestampSchema,
      /** The mailbox record's `secondRemoved` at the start of the session that set it up. */
      afterRemoval: z.number().int().nonnegative().optional(),
    })
    .nullable(),
  /** Newest first. */
  signIns: z.array(signInSchema).max(SIGN_INS_MAX),
  /** The password version under which the owner closed the account. A later gateway-issued password reopens it. */
  closedSeries: z.number().int().nonnegative(),
});

export type SignIn = Readonly<z.infer<typeof signInSchema>>;
export type OwnerRow = Readonly<z.infer<typeof ownerRowSchema>>;

export const EMPTY_OWNER_ROW: OwnerRow = { second: null, signIns: [], closedSeries: 0 };

const getRemovalCount = (factor: OwnerRow['second']): number => factor?.afterRemoval ?? 0;

/** Returns null if no second factor applies. */
export const getSecondFactor = (owner: OwnerRow | undefined, publicKey: string): string | null =>
  owner?.second?.publicKey === publicKey ? owner.second.sealed : null;

/**
 * `currentRemovalCount` is the mailbox record's `secondRemoved`, so ordering a factor against its removal does not
 * depend on clocks.
 */
export function mergeOwnerRows(
  local: OwnerRow = EMPTY_OWNER_ROW,
  incoming: OwnerRow = EMPTY_OWNER_ROW,
  currentRemovalCount = 0,
): OwnerRow {
  const latest = latestFactor(local.second, incoming.second);
  return {
    second: getRemovalCount(latest) < currentRemovalCount ? null : latest,
    signIns: mergeSignIns([...local.signIns, ...incoming.signIns]),
    closedSeries: Math.max(local.closedSeries, incoming.closedSeries),
  };
}

function latestFactor(local: OwnerRow['second'], incoming: OwnerRow['second']): OwnerRow['second'] {
  const order =
    getRemovalCount(incoming) - getRemovalCount(local) || (incoming?.atMs ?? 0) - (local?.atMs ?? 0);
  return order > 0 ? incoming : local;
}

/** Keeps the newest sign-ins, each with the earliest end that was recorded for it. */
function mergeSignIns(signIns: readonly SignIn[]): SignIn[] {
  const byId = new Map<string, SignIn>();
  for (const signIn of signIns) {
    const existing = byId.get(signIn.id);
    const endTimes = [existing?.endedAtMs, signIn.endedAtMs].filter((end) => typeof end === 'number');
    byId.set(signIn.id, { ...signIn, endedAtMs: endTimes.length === 0 ? null : Math.min(...endTimes) });
  }
  return [...byId.values()].sort((a, b) => b.atMs - a.atMs || (a.id < b.id ? 1 : -1)).slice(0, SIGN_INS_MAX);
}
