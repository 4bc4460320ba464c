/**
 * Reports connections from a cloud provider's addresses that fail authentication. If its certificate is no longer
 * accepted, our own users' mail is being rejected.
 *
 * The latest one is written to `receive.cloud.json` in the trace folder, and `web` raises an alert for it.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import type { Log } from '#node/platform/runtime/log.ts';

const REPORT_INTERVAL_MS = 60_000; // Often enough for a human reader.
const ALERT_MS = HOUR_MS;

const unverifiedSchema = z.object({ server: z.string(), problem: z.string(), atMs: z.number() });
export type UnverifiedConnection = z.infer<typeof unverifiedSchema>;

const reportPath = ({ trace }: Pick<Layout, 'trace'>): string => join(trace, 'receive.cloud.json');

export type ReportUnverified = (server: string, problem: string, peer: string) => void;

export function createUnverifiedReporter(layout: Pick<Layout, 'trace'>, log: Log): ReportUnverified {
  const reportedMs = new Map<string, number>();
  return (server, problem, peer) => {
    const nowMs = performance.now();
    const key = `${server} ${problem}`;
    if (nowMs - (reportedMs.get(key) ?? Number.NEGATIVE_INFINITY) < REPORT_INTERVAL_MS) return;
    reportedMs.set(key, nowMs);
    log.warn({ server, peer, problem }, 'cannot authenticate a connection from a cloud provider');
    try {
      replaceFile(reportPath(layout), JSON.stringify({ server, problem, atMs: Date.now() }));
    } catch (error) {
      log.error({ error: (error as Error).message }, 'cannot record the unverified connection');
    }
  };
}

/** Returns null if there was none in the last hour. */
export function readLastUnverified(
  layout: Pick<Layout, 'trace'>,
  nowMs: number,
): UnverifiedConnection | null {
  try {
    const connection = unverifiedSchema.parse(JSON.parse(readFileSync(reportPath(layout), 'utf8')));
    return nowMs - connection.atMs < ALERT_MS ? connection : null;
  } catch {
    return null; // None has been recorded.
  }
}
