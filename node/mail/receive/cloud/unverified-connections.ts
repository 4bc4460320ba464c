/**
 * Connections from the addresses of a cloud that do not prove to be from there: told to operators, since mail of our own people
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

const TELL_MS = 60_000; // Once a minute is often enough for a person.
const LASTS_MS = 3_600_000;

const doubtSchema = z.object({ server: z.string(), problem: z.string(), atMs: z.number() });
export type CloudDoubt = z.infer<typeof doubtSchema>;

const pathIn = ({ trace }: Pick<Layout, 'trace'>): string => join(trace, 'receive.cloud.json');

export type TellDoubt = (server: string, problem: string, peer: string) => void;

export function doubtTeller(layout: Pick<Layout, 'trace'>, log: Log): TellDoubt {
  const toldMs = new Map<string, number>();
  return (server, problem, peer) => {
    const nowMs = performance.now();
    const key = `${server} ${problem}`;
    if (nowMs - (toldMs.get(key) ?? Number.NEGATIVE_INFINITY) < TELL_MS) return;
    toldMs.set(key, nowMs);
    log.warn({ server, peer, problem }, 'a connection from a cloud is not proven');
    try {
      replaceFile(pathIn(layout), JSON.stringify({ server, problem, atMs: Date.now() }));
    } catch (error) {
      log.error({ error: (error as Error).message }, 'not told');
    }
  };
}

/** Null: none in the last hour. */
export function lastDoubt(layout: Pick<Layout, 'trace'>, nowMs: number): CloudDoubt | null {
  try {
    const doubt = doubtSchema.parse(JSON.parse(readFileSync(pathIn(layout), 'utf8')));
    return nowMs - doubt.atMs < LASTS_MS ? doubt : null;
  } catch {
    return null; // There never was one.
  }
}
