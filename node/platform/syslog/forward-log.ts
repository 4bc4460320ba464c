/**
 * The supervisor forwards its own log lines and those of its processes to the syslog server, so no other process needs
 * network or file access for logging.
 */

import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import type { Layout } from '#node/platform/config/layout.ts';
import { parseSyslogAddress } from '#node/platform/config/syslog-address.ts';
import { FILE_MODE, FOLDER_MODE } from '#node/platform/files/modes.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import {
  forwardLogLine,
  type Log,
  parseSeverity,
  setLogForwarder,
  writeLogLine,
} from '#node/platform/runtime/log.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { openSyslog } from './syslog-connection.ts';
import { createSyslogSender, type SyslogSender } from './syslog-sender.ts';

const LINE_CHARS_MAX = 65_536; // Keeps an unterminated line from exhausting the supervisor's memory.

/** One per process, like standard error. */
let forwarding: { readonly settingsKey: string; readonly sender: SyslogSender | null } | null = null;

const problemFile = (layout: Layout): string => join(layout.levels, 'syslog-problem');

/** The current forwarding problem, for the alert, or null. */
export const readSyslogProblem = (layout: Layout): string | null => readTextIfExists(problemFile(layout));

function recordProblem(layout: Layout, log: Log, problem: string | null): void {
  try {
    mkdirSync(layout.levels, { recursive: true, mode: FOLDER_MODE });
    if (problem === null) rmSync(problemFile(layout), { force: true });
    else writeFileSync(problemFile(layout), problem, { mode: FILE_MODE });
  } catch (error) {
    log.error({ error: (error as Error).message }, 'cannot record the syslog status');
  }
}

/** Applies these settings. Returns true if newly started processes must send their lines through `relayChildLog`. */
export function forwardLog({ settings, layout, log }: ProcessContext): boolean {
  const settingsKey = JSON.stringify([settings.logs, settings.hostname]);
  if (forwarding?.settingsKey === settingsKey) return forwarding.sender !== null;
  void forwarding?.sender?.close();
  const address = parseSyslogAddress(settings.logs.syslog ?? '');
  const onState = (problem: string | null): void => {
    if (forwarding?.settingsKey !== settingsKey) return;
    recordProblem(layout, log, problem);
    if (problem !== null) log.warn({ problem }, 'cannot send to the syslog server');
  };
  recordProblem(layout, log, null);
  const sender = address && createSyslogSender(() => openSyslog(address, settings), onState);
  forwarding = { settingsKey, sender };
  setLogForwarder((line) =>
    sender?.push({ severity: parseSeverity(line), atMs: Date.now(), kind: 'log', text: line.trimEnd() }),
  );
  return sender !== null;
}

/** Logs a child's output as if the supervisor had written it. */
export function relayChildLog(stderr: Readable): void {
  let rest = '';
  stderr.setEncoding('utf8').on('data', (chunk: string) => {
    const lines = (rest + chunk).split('\n');
    rest = (lines.pop() ?? '').slice(0, LINE_CHARS_MAX);
    for (const line of lines) if (line !== '') writeLogLine(`${line}\n`);
  });
  stderr.on('end', () => {
    if (rest !== '') writeLogLine(`${rest}\n`);
  });
}

/** Forwards a line from a service, which writes to the journal itself. */
export function relayServiceLine(line: string): void {
  forwardLogLine(line.replaceAll(/\n(?!$)/g, ' '));
}

export async function endForwarding(): Promise<void> {
  await forwarding?.sender?.close();
}
