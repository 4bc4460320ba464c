/**
 * This gateway's deliveries that another gateway may have made too. They are kept in `shadow/deliveries.jsonl`, and the
 * other gateways fetch them with `GET deliveries?run=<id>&from=<count>`.
 */
import { createHash, randomUUID } from 'node:crypto';
import { z } from 'zod';
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import { jsonReply, type PeerRoute } from '#node/cluster/peer/link/peer-route.ts';
import { SyncedLines } from '#node/platform/files/synced-lines.ts';
import { isSpoolId } from '#node/storage/spool/spool-id.ts';

const RETENTION_MS = 7 * DAY_MS; // The other gateway may defer its copy for days.
const DELIVERIES_MAX = 50_000;
const PAGE_DELIVERIES = 2000;
const DIGEST_CHARS = 8; // Enough to tell one message's recipients apart.

const deliverySchema = z.object({
  id: z.string().refine(isSpoolId),
  atMs: z.number(),
  /** Digests of the addresses. */
  to: z.array(z.string()),
});
export type Delivery = z.infer<typeof deliverySchema>;

/** `run` changes with each start, after which the list begins again. `next` is the `from` of the next request. */
export const deliveriesPageSchema = z.object({
  run: z.string(),
  next: z.number().int(),
  hasMore: z.boolean(),
  deliveries: z.array(deliverySchema),
});

export const toDelivery = (id: string, addresses: readonly string[], atMs: number): Delivery => ({
  id,
  atMs,
  to: addresses.map((address) =>
    createHash('sha256').update(`${id} ${address}`).digest('hex').slice(0, DIGEST_CHARS),
  ),
});

/** Drops the oldest deliveries that are beyond the limits. */
export function withoutExpired(deliveries: readonly Delivery[], nowMs: number): Delivery[] {
  const first = deliveries.findIndex(({ atMs }) => nowMs - atMs < RETENTION_MS);
  return first === -1 ? [] : deliveries.slice(first).slice(-DELIVERIES_MAX);
}

export class DeliveryList {
  readonly #file: SyncedLines;
  readonly #run = randomUUID();
  #deliveries: Delivery[];
  /** How many have been dropped from the front in this run. */
  #dropped = 0;
  #savedLines: number;
  #rewrittenAtMs = 0;
  #unsaved: Delivery[] = [];

  constructor(path: string) {
    this.#file = new SyncedLines(path);
    this.#deliveries = this.#file.read().flatMap((line) => deliverySchema.safeParse(line).data ?? []);
    this.#savedLines = this.#deliveries.length;
  }

  get deliveries(): readonly Delivery[] {
    return this.#deliveries;
  }

  add(delivery: Delivery): void {
    this.#deliveries.push(delivery);
    this.#unsaved.push(delivery);
  }

  /** Drops what has expired, and writes what is new. Calls must not overlap. */
  async save(nowMs: number): Promise<void> {
    const kept = withoutExpired(this.#deliveries, nowMs);
    this.#dropped += this.#deliveries.length - kept.length;
    this.#deliveries = kept;
    const unsaved = this.#unsaved;
    this.#unsaved = [];
    this.#savedLines += unsaved.length;
    const isRewriteDue = this.#savedLines > kept.length && Math.abs(nowMs - this.#rewrittenAtMs) >= HOUR_MS;
    if (isRewriteDue || this.#savedLines > 2 * kept.length) {
      this.#savedLines = kept.length;
      this.#rewrittenAtMs = nowMs;
      await this.#file.rewrite([...kept]);
    } else if (unsaved.length > 0) await this.#file.append(...unsaved);
  }

  readonly route: PeerRoute = {
    method: 'GET',
    prefix: 'deliveries',
    handle: async ({ query }) => {
      const from = query.get('run') === this.#run ? Number(query.get('from')) || 0 : 0;
      const start = Math.max(0, from - this.#dropped);
      const deliveries = this.#deliveries.slice(start, start + PAGE_DELIVERIES);
      const end = start + deliveries.length;
      return jsonReply({
        run: this.#run,
        next: this.#dropped + end,
        hasMore: end < this.#deliveries.length,
        deliveries,
      } satisfies z.infer<typeof deliveriesPageSchema>);
    },
  };

  close(): Promise<void> {
    return this.#file.close();
  }
}
