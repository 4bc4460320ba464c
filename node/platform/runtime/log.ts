/**
 * The operators' log of one process: JSON lines on standard error; for the journal of systemd each with its priority in front.
 *
 * Never given: bodies, subjects, passwords, keys, PINs. Addresses only where a line is useless without them.
 */
import { fstatSync } from 'node:fs';
import pino, { type Logger } from 'pino';

export type Log = Logger;

/** Of syslog (RFC 5424 §6.2.1), by the tens of pino's level: trace, debug, info, warn, error, fatal. */
const SEVERITIES = [7, 7, 6, 4, 3, 2];
const ERROR = 3;

let stderr: { readonly stream: pino.DestinationStream; readonly isJournal: boolean } | undefined;
let copy: ((line: string) => void) | undefined;

/** What is no line of the log comes from a process that crashes. */
export function severityOf(line: string): number {
  return SEVERITIES[Number(/^\{"level":(\d)0,/.exec(line)?.[1]) - 1] ?? ERROR;
}

/** systemd.exec(5): JOURNAL_STREAM, and SyslogLevelPrefix. */
function isJournal(): boolean {
  if (process.env.JOURNAL_STREAM === undefined) return false;
  const { dev, ino } = fstatSync(2);
  return process.env.JOURNAL_STREAM === `${dev}:${ino}`;
}

/** With its line end. */
export function writeLogLine(line: string): void {
  stderr ??= { stream: pino.destination({ dest: 2, sync: true }), isJournal: isJournal() };
  stderr.stream.write(stderr.isJournal ? `<${severityOf(line)}>${line}` : line);
  copy?.(line);
}

/** A line that the journal has from its own process. */
export const copyLogLine = (line: string): void => copy?.(line);

/** Every line of this process goes there, too. */
export function copyLogLines(to: (line: string) => void): void {
  copy = to;
}

export function processLog(name: string): Log {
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
