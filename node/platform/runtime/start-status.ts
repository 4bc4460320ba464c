/** What this process is doing before it is ready. The supervisor shows it, and takes a change as a sign of progress. */

import type { Log } from './log.ts';

const REPORT_INTERVAL_MS = 1000;
const WARN_AFTER_MS = 10_000; // Most waits end sooner.

export interface StartStatus {
  /** For the operator, such as "waiting for the event log". Empty if there is nothing to say. */
  readonly text: string;
  /** It can do nothing until another process is ready. */
  readonly isWaiting: boolean;
}

let listener: ((status: StartStatus) => void) | null = null;
let lastReportAtMs = Number.NEGATIVE_INFINITY;
const waits: string[] = [];

export const isStarting = (): boolean => listener !== null;

/** Marks the beginning of start-up, or of a reload. A long wait is logged once. Returns a function that marks its end. */
export function beginStartUp(log: Pick<Log, 'warn'>, onStatus: (status: StartStatus) => void): () => void {
  let warning: NodeJS.Timeout | undefined;
  listener = (status) => {
    clearTimeout(warning);
    if (status.isWaiting) warning = setTimeout(() => log.warn({}, status.text), WARN_AFTER_MS).unref();
    onStatus(status);
  };
  return () => {
    clearTimeout(warning);
    listener = null;
  };
}

/** Cheap enough for a loop. Does nothing once the process is ready. */
export function reportStartProgress(describe: () => string): void {
  if (listener === null || performance.now() - lastReportAtMs < REPORT_INTERVAL_MS) return;
  lastReportAtMs = performance.now();
  listener({ text: describe(), isWaiting: false });
}

/** Reports that start-up is waiting for something, such as "the event log". Returns a function that ends the wait. */
export function beginWait(description: string): () => void {
  waits.push(description);
  if (waits.length === 1) listener?.({ text: `waiting for ${description}`, isWaiting: true });
  return () => {
    waits.splice(waits.indexOf(description), 1);
    if (waits.length === 0) listener?.({ text: '', isWaiting: false });
  };
}

/** Such as "1,000,000". `toLocaleString` would load the locale data into every process. */
export const formatCount = (count: bigint): string => String(count).replace(/\B(?=(\d{3})+$)/g, ',');
