/**
 * The gate in `send` that decides whether a delivery may start now.
 *
 * It is open until the time that `peer` last published (fence-file.ts). After that, and for messages from before a
 * takeover, `peer` is consulted for each message. Once the fence has been closed for the grace period, counted only
 * while this process is running, messages are sent anyway, because a delay is worse than a duplicate.
 * Messages from before a takeover get no grace period. A standalone gateway has no fence file, and its gate is always
 * open.
 */
import type { Log } from '#node/platform/runtime/log.ts';
import { type FenceExtension, readBootId, readFence, type WrittenFence } from '../protocol/fence-file.ts';
import type { Verdict } from '../protocol/local-protocol.ts';
import { STEP_MS_MAX } from '../protocol/timing.ts';
import type { ProgressClient } from './progress-client.ts';

const POLL_MS = 500; // Poll interval for an open fence. It states its own expiry, which nothing can bring forward.
const CLOSED_POLL_MS = 100;
const REQUERY_INTERVAL_MS = 1000;
/** A `proceed` verdict expires because the message may since have been taken over. Less than the lease margin. */
const PROCEED_VERDICT_TTL_MS = 2000;
const QUERY_IDS_MAX = 5000;

export interface DeliveryFence {
  /** `wait`: not yet; the verdict is refreshed in the background. `drop`: another gateway has the message. Cheap. */
  verdict(spoolId: string): Verdict;
  /** Clears an earlier `drop` for a message that returns to this gateway. */
  forget(spoolId: string): void;
  /** Call periodically. Returns true if waiting messages may now be deliverable. */
  tick(): boolean;
}

export interface DeliveryFencePorts {
  readonly path: string;
  readonly progress: Pick<ProgressClient, 'getVerdicts' | 'getExtension'>;
  readonly nowNs: () => bigint;
  readonly log: Log;
}

export function createDeliveryFence(ports: DeliveryFencePorts): DeliveryFence {
  const { path, progress, nowNs, log } = ports;
  let cachedBootId: string | null = null;
  const getBootId = (): string => {
    cachedBootId ??= readBootId();
    return cachedBootId;
  };
  let fence: WrittenFence | null = null;
  let extension: FenceExtension | null = null;
  let isExtending = false;
  let lastCheckMs = Number.NEGATIVE_INFINITY;
  let isUnreadable = false;
  const cachedVerdicts = new Map<string, { verdict: Verdict; atMs: number }>();
  const idsToQuery = new Set<string>();
  let isQuerying = false;
  let closedForMs = 0;
  let lastTickMs = performance.now();

  function isWithinDeadline(): boolean {
    if (fence === null || nowNs() < fence.openUntilNs) return true;
    return extension?.edition === fence.edition && nowNs() < extension.openUntilNs;
  }

  async function fetchExtension(): Promise<void> {
    isExtending = true;
    extension = (await progress.getExtension()) ?? extension;
    isExtending = false;
  }

  function refreshFence(): void {
    const nowMs = performance.now();
    if (nowMs - lastCheckMs < (isWithinDeadline() ? POLL_MS : CLOSED_POLL_MS)) return;
    lastCheckMs = nowMs;
    try {
      fence = readFence(path, getBootId);
      isUnreadable = false;
      if (fence !== null && !isExtending) void fetchExtension();
    } catch (error) {
      if (!isUnreadable)
        log.error({ error: (error as Error).message }, 'the fence cannot be read; deliveries are paused');
      isUnreadable = true;
    }
  }

  function verdictFromPeer(spoolId: string): Verdict {
    const cached = cachedVerdicts.get(spoolId);
    if (cached?.verdict === 'drop') return 'drop';
    const ageMs = performance.now() - (cached?.atMs ?? Number.NEGATIVE_INFINITY);
    if (cached?.verdict === 'proceed' && ageMs < PROCEED_VERDICT_TTL_MS) return 'proceed';
    if (ageMs >= REQUERY_INTERVAL_MS) idsToQuery.add(spoolId);
    return 'wait';
  }

  async function fetchVerdicts(): Promise<void> {
    isQuerying = true;
    const ids = [...idsToQuery].slice(0, QUERY_IDS_MAX);
    for (const id of ids) idsToQuery.delete(id);
    const verdicts = await progress.getVerdicts(ids);
    const atMs = performance.now();
    for (const [i, id] of ids.entries()) cachedVerdicts.set(id, { verdict: verdicts?.[i] ?? 'wait', atMs });
    isQuerying = false;
  }

  refreshFence(); // Fetch the first extension before the first message.
  return {
    verdict(spoolId) {
      refreshFence();
      if (isUnreadable) return 'wait';
      if (fence === null) return 'proceed';
      if (fence.askUnless !== '' && !spoolId.startsWith(fence.askUnless)) return verdictFromPeer(spoolId);
      if (isWithinDeadline()) return 'proceed';
      const verdict = verdictFromPeer(spoolId);
      return verdict === 'wait' && closedForMs >= fence.graceMs ? 'proceed' : verdict;
    },
    forget: (spoolId) => void cachedVerdicts.delete(spoolId),
    tick() {
      refreshFence();
      const nowMs = performance.now();
      const stepMs = Math.min(nowMs - lastTickMs, STEP_MS_MAX);
      lastTickMs = nowMs;
      const isOpen = !isUnreadable && isWithinDeadline();
      closedForMs = isOpen ? 0 : closedForMs + stepMs;
      if (isOpen && (fence === null || fence.askUnless === '')) cachedVerdicts.clear();
      if (idsToQuery.size > 0 && !isQuerying) void fetchVerdicts();
      return isOpen || cachedVerdicts.size > 0;
    },
  };
}
