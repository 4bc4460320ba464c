/**
 * The display names and signing options of a user's last message to an external user, for the invitations, reminders and codes
 * that follow. They are kept in memory only; without them, those emails use the user's record and the rule set.
 */
import { addressKey } from '#domain/formats/address/address.ts';
import type { Correspondence } from '#node/mail/pipeline/contracts/requests.ts';
import { boundedCache } from '#node/platform/runtime/bounded-cache.ts';

const PAIRS_MAX = 10_000;

const recent = boundedCache<Correspondence>(PAIRS_MAX);

const cacheKey = (from: string, to: string): string => `${addressKey(from)} ${addressKey(to)}`;

export function rememberCorrespondence(correspondence: Correspondence): void {
  recent.set(cacheKey(correspondence.from, correspondence.to), correspondence);
}

export const getRecentCorrespondence = (from: string, to: string): Correspondence | undefined =>
  recent.get(cacheKey(from, to));
