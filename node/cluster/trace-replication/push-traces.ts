/**
 * Replicates this gateway's trace journals to another gateway, so that they can still be read if this one is lost.
 *
 * The preferred holder of message copies (holder-choice.ts) receives new lines in chunks every PUSH_INTERVAL_MS. It reports how
 * far its copy is complete, so replication resumes after an outage or a restart. A new holder receives everything that
 * is retained here. Lines that cannot be sent now stay in the journals and are sent later.
 */

import type { PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import { rankHolders } from '#node/cluster/shadow/protocol/holder-choice.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import type { ClusterView } from '#node/storage/ledger/cluster-port.ts';
import { JOURNALS, type JournalName } from '#node/storage/trace/journal.ts';
import { readNewLines, type TailCheckpoint } from '#node/storage/trace/journal-tail.ts';

const PUSH_INTERVAL_MS = 1000; // Bounds what the copy lacks if this gateway is lost.
const CHUNK_TIMEOUT_MS = 10_000; // Allows for a megabyte over a slow link.

export interface TracePusherPorts {
  /** The directory of the journals. */
  readonly folder: string;
  readonly client: Pick<PeerClient, 'request'>;
  readonly view: () => ClusterView | null;
  readonly log: Log;
}

export interface TracePusher {
  /** Sends the new lines. Never rejects. */
  push(): Promise<void>;
  stop(): Promise<void>;
}

/** How far the holder's copy reaches: null if it has nothing, undefined if it has not been queried yet. */
type HolderPosition = TailCheckpoint | null | undefined;

export function startTracePusher(ports: TracePusherPorts): TracePusher {
  const { folder, client, view, log } = ports;
  const positions = new Map<string, HolderPosition>();
  let isFailing = false;
  let running: Promise<void> | null = null;
  let stopped = false;

  async function sendChunk(
    holder: string,
    journal: JournalName,
    { from, to, lines }: { from: HolderPosition; to: TailCheckpoint; lines: readonly string[] },
  ): Promise<HolderPosition> {
    const self = view()?.self ?? '';
    const placeholder = from === null ? 'start' : 'unknown';
    const position = `from=${from ? formatPosition(from) : placeholder}&at=${formatPosition(to)}`;
    const { status, body } = await client.request(holder, {
      method: 'PUT',
      path: `/trace/${self}/${journal}?${position}`,
      body: Buffer.from(lines.map((line) => `${line}\n`).join('')),
      timeoutMs: CHUNK_TIMEOUT_MS,
    });
    if (status === 204) return to;
    if (status === 409) return parsePosition((JSON.parse(body.toString('utf8')) as { at: string | null }).at);
    throw new Error(`traces were rejected: status ${status}`);
  }

  async function pushJournal(holder: string, journal: JournalName): Promise<void> {
    const key = `${holder} ${journal}`;
    if (positions.get(key) === undefined) {
      const probe = { from: undefined, to: { inode: 0, offset: 0 }, lines: [] };
      positions.set(key, await sendChunk(holder, journal, probe));
    }
    const from = positions.get(key) ?? null;
    for (const { lines, checkpoint } of readNewLines(folder, journal, from)) {
      if (stopped) return;
      const before = positions.get(key);
      const after = await sendChunk(holder, journal, { from: before, to: checkpoint, lines });
      positions.set(key, after);
      // The holder's position has changed unexpectedly, so start again from there.
      if (after !== checkpoint) return;
    }
  }

  async function pushAll(): Promise<void> {
    const currentView = view();
    const [holder] = currentView === null ? [] : rankHolders(currentView, () => false);
    if (holder === undefined) return;
    try {
      for (const journal of JOURNALS) await pushJournal(holder, journal);
      isFailing = false;
    } catch (error) {
      if (!isFailing) log.warn({ holder, error: (error as Error).message }, 'traces are not copied now');
      isFailing = true;
    }
  }

  function push(): Promise<void> {
    running ??= pushAll().finally(() => {
      running = null;
    });
    return running;
  }

  const jobs = startJobs(log, [{ name: 'copy traces', intervalMs: PUSH_INTERVAL_MS, run: push }]);

  return {
    push,
    async stop() {
      stopped = true;
      await jobs.stop();
      await running;
    },
  };
}

const formatPosition = ({ inode, offset }: TailCheckpoint): string => `${inode}.${offset}`;

function parsePosition(position: string | null): HolderPosition {
  const [inode, offset] = (position ?? '').split('.').map(Number);
  return inode === undefined || offset === undefined ? null : { inode, offset };
}
