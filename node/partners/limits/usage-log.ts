/** Remembers for a day what each address or network has sent. It is kept in memory, so a restart clears it. */
import { addressKey } from '#domain/formats/address/address.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import {
  findReachedLimit,
  type LimitReached,
  type SendingLimits,
  type Usage,
} from '#domain/partners/contact/sending-limits.ts';
import { toNetworkKey } from '#node/platform/auth/lockout.ts';
import { boundedCache } from '#node/platform/runtime/bounded-cache.ts';

const KEYS_MAX = 20_000; // The least recently used are forgotten first.
const PER_KEY_MAX = 5_000;

type UsageEntry = Usage & { readonly id?: string };

export interface UsageLog {
  get(key: string): readonly UsageEntry[];
  add(key: string, usage: UsageEntry): void;
}

export function createUsageLog(): UsageLog {
  const entries = boundedCache<readonly UsageEntry[]>(KEYS_MAX);
  const get = (key: string): readonly UsageEntry[] => entries.get(key) ?? [];
  return {
    get,
    add(key, usage) {
      const recent = get(key).filter(({ atMs }) => Math.abs(usage.atMs - atMs) < DAY_MS);
      entries.set(key, [...recent, usage].slice(-PER_KEY_MAX));
    },
  };
}

/** The same for `mia+1@`, `m.ia@` and `mia@`, which many providers deliver to one mailbox. */
export const senderKey = (address: string): string =>
  addressKey(address).replace(/^.*(?=@)/, (local) => local.replace(/\+.*|[."\\]/g, ''));

interface OutgoingMessage extends Usage {
  /** A retry has the same id, and is counted once. */
  readonly id: string;
  readonly sender: string;
  /** The browser's IP address. */
  readonly peer: string;
  /** Set if the per-recipient limit applies. */
  readonly recipient?: string;
}

/** Counts the message and returns null, or returns the limit that it would exceed. */
export type AdmitMessage = (limits: SendingLimits, message: OutgoingMessage) => LimitReached | null;

export function createMessageQuota(): AdmitMessage {
  const log = createUsageLog();
  return (limits, { id, sender, peer, recipient, atMs, sizeBytes }) => {
    const keys = [`from ${senderKey(sender)}`, `network ${toNetworkKey(peer)}`];
    if (recipient !== undefined) keys.push(`to ${addressKey(recipient)}`);
    const [fromSender = [], fromNetwork = [], toRecipient = []] = keys.map(log.get);
    if (fromSender.some((usage) => usage.id === id && usage.sizeBytes >= sizeBytes)) return null;
    const exceeded = findReachedLimit(limits, { fromSender, fromNetwork, toRecipient }, { atMs, sizeBytes });
    if (exceeded === null) for (const key of keys) log.add(key, { id, atMs, sizeBytes });
    return exceeded;
  };
}
