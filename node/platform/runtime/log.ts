/**
 * A process's log on standard error: JSON lines, prefixed with their priority under systemd, or text on a terminal.
 *
 * Never log bodies, subjects, passwords, keys or PINs. Log addresses only where the line is useless without them.
 */
import { fstatSync } from 'node:fs';
import { isatty } from 'node:tty';
import pino, { type Logger } from 'pino';
import { formatReadableLine } from './readable-line.ts';

export type Log = Logger;

/** Syslog severities (RFC 5424 §6.2.1) by pino's level, from trace (10) to fatal (60). */
const SEVERITIES: Readonly<Record<string, number>> = { 10: 7, 20: 7, 30: 6, 40: 4, 50: 3, 60: 2 };
const ERROR_SEVERITY = 3;
const STACK_FRAMES_MAX = 3;

let stderr:
  | { readonly stream: pino.DestinationStream; readonly format: (line: string) => string }
  | undefined;
let forwarder: ((line: string) => void) | undefined;

/** A line that is not JSON comes from a crashing process, so it counts as an error. */
export function parseSeverity(line: string): number {
  const level = /^\{"level":(\d0),/.exec(line)?.[1] ?? '';
  return SEVERITIES[level] ?? ERROR_SEVERITY;
}

/** systemd.exec(5): JOURNAL_STREAM, and SyslogLevelPrefix. */
function isJournal(): boolean {
  if (process.env.JOURNAL_STREAM === undefined) return false;
  const { dev, ino } = fstatSync(2);
  return process.env.JOURNAL_STREAM === `${dev}:${ino}`;
}

function selectLineFormatter(): (line: string) => string {
  if (isJournal()) return (line) => `<${parseSeverity(line)}>${line}`;
  return isatty(2) ? formatReadableLine : (line) => line;
}

/** `line` includes its line break. */
export function writeLogLine(line: string): void {
  stderr ??= { stream: pino.destination({ dest: 2, sync: true }), format: selectLineFormatter() };
  stderr.stream.write(stderr.format(line));
  forwarder?.(line);
}

/** Forwards a line that its own process has already written to the journal. */
export const forwardLogLine = (line: string): void => forwarder?.(line);

/** Also sends every line of this process to `listener`. */
export function setLogForwarder(listener: (line: string) => void): void {
  forwarder = listener;
}

export function createProcessLog(name: string): Log {
  return pino(
    {
      name,
      level: process.env.SEALGATE_LOG_LEVEL ?? 'info',
      base: { process: name },
      timestamp: pino.stdTimeFunctions.isoTime,
    },
    { write: writeLogLine },
  );
}

/** The top stack frames, without the error message, which may contain untrusted input. */
export function stackFrames(error: unknown): string[] {
  const lines = ((error as Error).stack ?? '').split('\n').map((line) => line.trim());
  return lines.filter((line) => line.startsWith('at ')).slice(0, STACK_FRAMES_MAX);
}
