/**
 * Finds the messages that two gateways have delivered to the same recipient.
 *
 * Each gateway lists its deliveries of messages that another may have too, and fetches the others' lists. All therefore
 * arrive at the same result. Until a gateway has responded, the messages that it may have repeated count as suspects.
 */
import { DAY_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import { queryJson } from '#node/cluster/peer/link/peer-query.ts';
import { parseSpoolIdTime } from '#node/storage/spool/spool-id.ts';
import type { ShadowCounts } from '../protocol/counts-file.ts';
import { QUERY_TIMEOUT_MS } from '../protocol/timing.ts';
import {
  type Delivery,
  type DeliveryList,
  deliveriesPageSchema,
  toDelivery,
  withoutExpired,
} from './delivery-list.ts';

const OUTAGE_DETECTION_MS = 20_000; // A delivery just before a failure is noticed may not have reached the holder.
const REPORT_PERIOD_MS = DAY_MS;
const REPORTED_IDS_MAX = 500;
const COMPARE_INTERVAL_MS = 3000;
const IDLE_COMPARE_INTERVAL_MS = 10_000; // For a gateway that has no part in any duplicate. Below OUTAGE_DETECTION_MS.

export interface DuplicateFinderPorts {
  readonly list: DeliveryList;
  readonly client: Pick<PeerClient, 'request'>;
  readonly otherGateways: () => readonly string[];
  /** The gateway may have missed our notifications, and may take over the copies that it holds. */
  readonly isOutOfContact: (holder: string) => boolean;
  readonly nowMs: () => number;
}

export interface RecentDelivery {
  readonly id: string;
  readonly to: readonly string[];
  /** Null if another gateway may have the message in any case. */
  readonly holder: string | null;
}

interface RemoteList {
  readonly run: string;
  readonly next: number;
  readonly deliveries: readonly Delivery[];
}

interface Suspect {
  readonly atMs: number;
  /** The gateways whose lists have not been fetched since. */
  readonly awaited: Set<string>;
}

export class DuplicateFinder {
  readonly #ports: DuplicateFinderPorts;
  readonly #remoteLists = new Map<string, RemoteList>();
  readonly #suspects = new Map<string, Suspect>();
  #recent: { readonly delivery: RecentDelivery; readonly atMs: number }[] = [];
  /** Newest first. */
  #confirmed: ReadonlySet<string> = new Set();
  #listedHere: ReadonlySet<string> = new Set();
  #listedElsewhere: ReadonlySet<string> = new Set();
  /** Identifies the lists from which the three sets were computed. */
  #listsVersion = '';
  #comparedMs = Number.NEGATIVE_INFINITY;
  readonly #startedMs: number;

  constructor(ports: DuplicateFinderPorts) {
    this.#ports = ports;
    this.#startedMs = ports.nowMs();
  }

  onDelivered(delivery: RecentDelivery): void {
    const { list, nowMs } = this.#ports;
    if (delivery.holder === null) list.add(toDelivery(delivery.id, delivery.to, nowMs()));
    else this.#recent.push({ delivery, atMs: nowMs() });
  }

  /** Another gateway, or the removed gateway `formerMember`, may deliver these messages too. */
  addSuspects(ids: readonly string[], formerMember?: string): void {
    const { otherGateways, nowMs } = this.#ports;
    const awaited = formerMember === undefined ? otherGateways() : [formerMember];
    for (const id of ids) this.#suspects.set(id, { atMs: nowMs(), awaited: new Set(awaited) });
  }

  counts(): Pick<ShadowCounts, 'possibleDoubles' | 'duplicates'> {
    const confirmed = this.#confirmed;
    const unconfirmed = [...this.#suspects.keys()].filter((id) => !confirmed.has(id));
    const ids = [...confirmed, ...unconfirmed].slice(0, REPORTED_IDS_MAX);
    return {
      possibleDoubles: confirmed.size + unconfirmed.length,
      duplicates: { confirmed: confirmed.size, ids },
    };
  }

  /**
   * Lists the recent deliveries whose holder is out of contact, or whose message another gateway has listed. Call about
   * once a second; calls must not overlap.
   */
  async save(): Promise<void> {
    const { list, isOutOfContact, otherGateways, nowMs } = this.#ports;
    const inContact = new Set(otherGateways().filter((node) => !isOutOfContact(node)));
    const now = nowMs();
    const recent = this.#recent;
    this.#recent = [];
    for (const entry of recent) {
      const { id, to, holder } = entry.delivery;
      if (!inContact.has(holder ?? '') || this.#listedElsewhere.has(id))
        list.add(toDelivery(id, to, entry.atMs));
      else if (Math.abs(now - entry.atMs) < OUTAGE_DETECTION_MS) this.#recent.push(entry);
    }
    await list.save(now);
  }

  /** Never rejects. Calls must not overlap. */
  async compareWhenDue(): Promise<void> {
    const { list, otherGateways, nowMs } = this.#ports;
    const isInvolved = list.deliveries.length + this.#suspects.size > 0;
    const intervalMs = isInvolved ? COMPARE_INTERVAL_MS : IDLE_COMPARE_INTERVAL_MS;
    if (Math.abs(nowMs() - this.#comparedMs) < intervalMs) return;
    this.#comparedMs = nowMs();
    const nodes = otherGateways();
    // A removed gateway that rejoins brings its list along under a new ID.
    for (const node of this.#remoteLists.keys()) if (!nodes.includes(node)) this.#remoteLists.delete(node);
    const suspects = [...this.#suspects];
    const isFetched = await Promise.all(nodes.map((node) => this.#fetchList(node)));
    const fetched = nodes.filter((_, i) => isFetched[i]);
    this.#compareLists();
    for (const [id, { atMs, awaited }] of suspects) {
      for (const node of fetched) awaited.delete(node);
      const isSettled = awaited.size === 0 && !this.#mayLackOwnDelivery(id);
      if (isSettled || nowMs() - atMs > REPORT_PERIOD_MS) this.#suspects.delete(id);
    }
  }

  /** The lists are long for a week after an outage, so unchanged ones are compared only once a minute. */
  #compareLists(): void {
    const { list, nowMs } = this.#ports;
    const remoteLists = [...this.#remoteLists.values()];
    const ends = remoteLists.map(({ run, next }) => `${run} ${next}`);
    const version = [Math.floor(nowMs() / MINUTE_MS), list.deliveries.length, ...ends].join();
    if (version === this.#listsVersion) return;
    this.#listsVersion = version;
    const remote = remoteLists.map(({ deliveries }) => deliveries);
    this.#listedHere = new Set(list.deliveries.map(({ id }) => id));
    this.#listedElsewhere = new Set(remote.flat().map(({ id }) => id));
    this.#confirmed = findDuplicates([list.deliveries, ...remote], nowMs() - REPORT_PERIOD_MS);
  }

  /** Another gateway has delivered the message, and a delivery from here may have gone unlisted in a crash. */
  #mayLackOwnDelivery(id: string): boolean {
    const predatesStart = (parseSpoolIdTime(id) ?? 0) < this.#startedMs;
    return predatesStart && this.#listedElsewhere.has(id) && !this.#listedHere.has(id);
  }

  /** Resolves to false if the gateway does not respond, or runs an earlier release. */
  async #fetchList(node: string): Promise<boolean> {
    const { client, nowMs } = this.#ports;
    for (;;) {
      const known = this.#remoteLists.get(node) ?? { run: '', next: 0, deliveries: [] };
      const path = `/deliveries?run=${encodeURIComponent(known.run)}&from=${known.next}` as const;
      const request = { method: 'GET', path, timeoutMs: QUERY_TIMEOUT_MS } as const;
      const page = await queryJson(client, node, request, deliveriesPageSchema);
      if (page === null) return false;
      const all = [...(page.run === known.run ? known.deliveries : []), ...page.deliveries];
      this.#remoteLists.set(node, {
        run: page.run,
        next: page.next,
        deliveries: withoutExpired(all, nowMs()),
      });
      if (!page.hasMore) return true;
    }
  }
}

/** The messages that have a recipient in two of the lists, and were delivered again after `sinceMs`. Newest first. */
function findDuplicates(lists: readonly (readonly Delivery[])[], sinceMs: number): Set<string> {
  const repeated = new Set<string>();
  for (const list of lists) {
    const recent = list.filter(({ atMs }) => atMs > sinceMs);
    if (recent.length === 0) continue;
    const recentById = Map.groupBy(recent, ({ id }) => id);
    const deliveredElsewhere = lists.filter((other) => other !== list).flat();
    for (const other of deliveredElsewhere) {
      if (recentById.get(other.id)?.some((delivery) => shareRecipient(delivery, other)))
        repeated.add(other.id);
    }
  }
  // The last part of an ID sorts by the time of acceptance.
  const time = (id: string): string => id.slice(id.lastIndexOf('.'));
  return new Set([...repeated].sort((a, b) => (time(a) < time(b) ? 1 : -1)));
}

const shareRecipient = (a: Delivery, b: Delivery): boolean => a.to.some((digest) => b.to.includes(digest));
