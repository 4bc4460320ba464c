/**
 * One command replaces a lost gateway with a new one, which catches up on the whole log while the others continue and
 * show its progress.
 */
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import type { NewEvent } from '#consensus/event-log.ts';
import { createLedgerClient } from '#node/storage/ledger/client.ts';
import { errorCode } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { Gateway } from '../gateway/run-gateway.ts';
import { until } from '../gateway/until.ts';
import { FOREIGN_STREAM, probeEvent } from './cluster-load.ts';
import type { ClusterStage } from './cluster-stage.ts';

const BATCH = 100;
const BATCHES_AT_ONCE = 4;
const RETRY_MS = 200;
const POLL_MS = 1000;
const CATCHES_UP_MS = 600_000; // Allows for a million events on two busy cores.

export interface CaughtUp {
  readonly events: number;
  /** Milliseconds from the command until the log was complete. */
  readonly tookMs: number;
  /** Its positions, as another gateway showed them meanwhile. */
  readonly shown: readonly number[];
}

/** Builds a long history of meaningless events, in batches, as fast as the cluster accepts them. */
export async function fillLog({ layout }: Gateway, events: number): Promise<void> {
  const ledger = createLedgerClient(layout.ledgerSocket);
  let left = Math.ceil(events / BATCH);
  const fill = async (): Promise<void> => {
    while (left > 0) {
      left -= 1;
      const batch = Array.from({ length: BATCH }, () => probeEvent(FOREIGN_STREAM));
      while (!(await tryAppend(ledger, batch))) await pause(RETRY_MS);
    }
  };
  try {
    await Promise.all(Array.from({ length: BATCHES_AT_ONCE }, fill));
  } finally {
    ledger.close();
  }
}

/** False if the cluster was too busy; retry with the same IDs. */
async function tryAppend(ledger: Pick<LedgerPort, 'append'>, batch: readonly NewEvent[]): Promise<boolean> {
  try {
    await ledger.append(batch, 'any');
    return true;
  } catch (error) {
    if (['no-quorum', 'unresolved'].includes(errorCode(error) ?? '')) return false;
    throw error;
  }
}

export async function replaceLost(stage: ClusterStage, survivor: Gateway): Promise<CaughtUp> {
  const ledger = createLedgerClient(survivor.layout.ledgerSocket);
  const { position } = await ledger.head();
  ledger.close();
  const name = `gw-${stage.gateways.length + 1}`;
  const shown = new Set<number>();
  const readPosition = async (): Promise<number> => {
    const { members } = await stage.cluster.status(survivor);
    const at = Number(members.find((member) => member.name === name)?.position ?? 0);
    if (at > 0) shown.add(at);
    return at;
  };
  const pollTimer = setInterval(() => void readPosition().catch(() => {}), POLL_MS);
  const beganMs = performance.now();
  try {
    const joined = await stage.cluster.join('auto', survivor);
    const hasCaughtUp = async (): Promise<boolean> => (await readPosition()) >= Number(position);
    await until(
      hasCaughtUp,
      CATCHES_UP_MS,
      () => `seed ${stage.seed}: at ${[...shown].at(-1)} of ${position}`,
    );
    const tookMs = performance.now() - beganMs;
    assert.doesNotMatch(
      joined.output(),
      /process ended|not ready yet/,
      'its processes must wait for the log',
    );
    stage.loadOn(joined);
    await stage.waitForRecovery([survivor, joined], performance.now());
    return { events: Number(position), tookMs: Math.round(tookMs), shown: [...shown] };
  } finally {
    clearInterval(pollTimer);
  }
}
