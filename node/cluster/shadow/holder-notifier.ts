/**
 * Sends discards and progress to the holders of copies immediately, with one request in flight per holder. Updates that
 * arrive meanwhile go in the next request. If this gateway fails, its holders are at most one round trip behind, which
 * bounds what a takeover may deliver twice.
 *
 * Failed notifications are retried for a while. After that, the comparison that runs every minute catches them
 * (reconcile.ts).
 */
import type { PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import type { Progress } from './shadow-protocol.ts';
import { claimedAnswerSchema, IDS_MAX } from './shadow-protocol.ts';
import { ASK_MS, RETRY_MS } from './timing.ts';

const WAITING_MAX = 100_000; // Limit per unresponsive holder. Any more are left to the comparison.

export interface HolderNotifierPorts {
  readonly client: Pick<PeerClient, 'request'>;
  readonly epoch: () => number | null;
  readonly onDeposed: (epoch: number, owner: string) => void;
}

interface Waiting {
  readonly discards: Set<string>;
  readonly progress: Map<string, Progress>;
  sending: boolean;
  planned: boolean;
  /** False after a failure, when it is retried only every RETRY_MS. */
  answers: boolean;
}

const IDLE = { sending: false, planned: false, answers: true };

export interface HolderNotifier {
  discard(node: string, spoolId: string): void;
  progress(node: string, progress: Progress): void;
  /** The holder has not yet acknowledged the discard, so a new copy there could be mistaken for the old one. */
  isDiscarding(node: string, spoolId: string): boolean;
  /** The holder has unacknowledged discards. */
  owesAnswer(node: string): boolean;
  /** Some holder has not yet acknowledged this message's discard. */
  hasPending(spoolId: string): boolean;
  /** Holders with unacknowledged discards, which may still have unwanted copies. */
  pendingHolders(): string[];
  /** Sends everything pending for this holder. Resolves to false if that did not succeed. */
  flush(node: string): Promise<boolean>;
  stop(): void;
}

export function holderNotifier(ports: HolderNotifierPorts): HolderNotifier {
  const holders = new Map<string, Waiting>();
  const timer = setInterval(() => {
    for (const node of holders.keys()) void flush(node);
  }, RETRY_MS);

  function waitingOf(node: string): Waiting {
    const known = holders.get(node);
    if (known) return known;
    const created = { discards: new Set<string>(), progress: new Map<string, Progress>(), ...IDLE };
    holders.set(node, created);
    return created;
  }

  /** Flushes after this turn of the event loop, to batch its updates. */
  function flushSoon(node: string): void {
    const waiting = waitingOf(node);
    if (waiting.planned || waiting.sending || !waiting.answers) return;
    waiting.planned = true;
    setImmediate(() => {
      waiting.planned = false;
      void flush(node);
    });
  }

  async function flush(node: string): Promise<boolean> {
    const waiting = waitingOf(node);
    if (waiting.sending) return false;
    waiting.sending = true;
    waiting.answers = false;
    try {
      while (waiting.progress.size > 0) if (!(await sendProgress(node, waiting))) return false;
      while (waiting.discards.size > 0) if (!(await sendDiscards(node, waiting))) return false;
      waiting.answers = true;
      return true;
    } finally {
      waiting.sending = false;
      for (const id of waiting.discards) {
        if (waiting.discards.size <= WAITING_MAX) break;
        waiting.discards.delete(id);
      }
    }
  }

  async function sendDiscards(node: string, { discards }: Waiting): Promise<boolean> {
    const ids = [...discards].slice(0, IDS_MAX);
    if (!(await post(node, 'discard', { ids }))) return false;
    for (const id of ids) discards.delete(id);
    return true;
  }

  async function sendProgress(node: string, { progress }: Waiting): Promise<boolean> {
    const batch = [...progress.values()].slice(0, IDS_MAX);
    if (!(await post(node, 'progress', { progress: batch }))) return false;
    for (const one of batch) if (progress.get(one.spoolId) === one) progress.delete(one.spoolId);
    return true;
  }

  /** Returns true if the holder accepted the request or never will. */
  async function post(node: string, what: 'discard' | 'progress', body: object): Promise<boolean> {
    const epoch = ports.epoch();
    if (epoch === null) return false;
    try {
      const response = await ports.client.request(node, {
        method: 'POST',
        path: `/shadow/${what}`,
        body: Buffer.from(JSON.stringify({ epoch, ...body })),
        timeoutMs: ASK_MS,
      });
      if (response.status !== 409) return response.status === 204;
      const state = claimedAnswerSchema.safeParse(JSON.parse(response.body.toString('utf8')));
      if (state.success) ports.onDeposed(state.data.epoch, state.data.owner);
      return true;
    } catch {
      return false; // Unreachable. It will be retried.
    }
  }

  return {
    discard(node, spoolId) {
      const waiting = waitingOf(node);
      waiting.discards.add(spoolId);
      waiting.progress.delete(spoolId);
      flushSoon(node);
    },
    progress(node, progress) {
      waitingOf(node).progress.set(progress.spoolId, progress);
      flushSoon(node);
    },
    isDiscarding: (node, spoolId) => holders.get(node)?.discards.has(spoolId) ?? false,
    owesAnswer: (node) => (holders.get(node)?.discards.size ?? 0) > 0,
    hasPending: (spoolId) => [...holders.values()].some(({ discards }) => discards.has(spoolId)),
    pendingHolders: () => [...holders].flatMap(([node, { discards }]) => (discards.size > 0 ? [node] : [])),
    flush,
    stop: () => clearInterval(timer),
  };
}
