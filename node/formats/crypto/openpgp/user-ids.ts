/** The user ids that a key validly binds, and their strictly parsed addresses. */
import type { Key } from 'openpgp';
import { LENIENT_CONFIG } from './algorithms.ts';
import { validationTime } from './key-cache.ts';
import { parseUserIdAddress } from './user-id-address.ts';

const USER_IDS_MAX = 100; // Each costs a signature check; any further ones are ignored.

interface BoundUserIds {
  /** The primary one first; cleaned of control characters, for display. */
  readonly userIds: readonly string[];
  /** Canonical, each once. */
  readonly addresses: readonly string[];
}

/** Only user ids with a valid self-signature that are not revoked. */
export async function listBoundUserIds(key: Key, atMs: number): Promise<BoundUserIds> {
  const date = validationTime(atMs);
  const bound: string[] = [];
  for (const user of key.users.slice(0, USER_IDS_MAX)) {
    if (!user.userID) continue;
    if (await user.verify(date, LENIENT_CONFIG).catch(() => null)) bound.push(user.userID.userID);
  }
  const primary = await key.getPrimaryUser(date, undefined, LENIENT_CONFIG).then(
    ({ user }) => user.userID?.userID,
    () => undefined,
  );
  bound.sort((a, b) => Number(b === primary) - Number(a === primary));
  const addresses = bound.map(parseUserIdAddress).filter((address) => address !== null);
  return { userIds: bound.map(sanitizeUserId), addresses: [...new Set(addresses)] };
}

/** Control characters and bidirectional marks could be used to spoof a name. */
function sanitizeUserId(userId: string): string {
  return userId.replace(/[\p{Cc}\p{Cf}\p{Co}\p{Cn}\p{Zl}\p{Zp}]/gu, '\ufffd');
}
