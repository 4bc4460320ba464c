/** Warnings that a client can cause at will. Their number is limited, so that they cannot fill the disk or hide other messages. */

import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { Log } from '#node/platform/runtime/log.ts';

const LINES_PER_MINUTE = 30;

/** `message` must be a constant. */
export type SecurityLog = (fields: object, message: string) => void;

/** The next line that is logged has `omitted`, the number of lines with the same message that were left out before it. */
export function createSecurityLog(log: Log, nowMs: () => number): SecurityLog {
  const counts = new Map<string, { readonly minute: number; readonly lines: number }>();
  return (fields, message) => {
    const minute = Math.floor(nowMs() / MINUTE_MS);
    const previous = counts.get(message) ?? { minute, lines: 0 };
    const lines = previous.minute === minute ? previous.lines + 1 : 1;
    counts.set(message, { minute, lines });
    const omitted = previous.lines - LINES_PER_MINUTE;
    if (lines <= LINES_PER_MINUTE) log.warn({ ...fields, ...(omitted > 0 && { omitted }) }, message);
  };
}
