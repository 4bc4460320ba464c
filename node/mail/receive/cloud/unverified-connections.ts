/**
 * Connections from the addresses of a cloud that do not prove to be from there. They are reported to administrators, since mail of our own people
 * would be refused when the cloud's certificate does not count any more.
 *
 * `receive.cloud.json` beside the trace has the last one; `web` makes an alarm of it.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import type { Layout } from '#node/platform/config/layout.ts';
import { replaceFile } from '#node/platform/files/replace-file.ts';
import type { Log } from '#node/platform/runtime/log.ts';

const REPORT_INTERVAL_MS = 60_000; // Once a minute is often enough for a person.
const ALERT_MS = 3_600_000;

const unverifiedSchema = z.object({ server: z.string(), problem: z.string(), atMs: z.number() });
export type UnverifiedConnection = z.infer<typeof unverifiedSchema>;

const pathIn = ({ trace }: Pick<Layout, 'trace'>): string => join(trace, 'receive.cloud.json');

export type ReportUnverified = (server: string, problem: string, peer: string) => void;

export function unverifiedReporter(layout: Pick<Layout, 'trace'>, log: Log): ReportUnverified {
  const reportedMs = new Map<string, number>();
  return (server, problem, peer) => {
    const nowMs = performance.now();
    const key = `${server} ${problem}`;
    if (nowMs - (reportedMs.get(key) ?? Number.NEGATIVE_INFINITY) < REPORT_INTERVAL_MS) return;
    reportedMs.set(key, nowMs);
    log.warn({ server, peer, problem }, 'cannot authenticate a connection from a cloud provider');
    try {
      replaceFile(pathIn(layout), JSON.stringify({ server, problem, atMs: Date.now() }));
    } catch (error) {
      log.error({ error: (error as Error).message }, 'cannot record the unverified connection');
    }
  };
}

/** Null: none in the last hour. */
export function lastUnverified(layout: Pick<Layout, 'trace'>, nowMs: number): UnverifiedConnection | null {
  try {
    const connection = unverifiedSchema.parse(JSON.parse(readFileSync(pathIn(layout), 'utf8')));
    return nowMs - connection.atMs < ALERT_MS ? connection : null;
  } catch {
    return null; // There never was one.
  }
}
