/**
 * Sends log lines to a syslog server without blocking the writer. While the server is slow or down, lines are buffered;
 * beyond WAITING_CHARS_MAX, new ones are dropped and counted.
 */

import { pause } from '#node/platform/runtime/pause.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import type { SyslogConnection } from './syslog-connection.ts';
import type { SyslogMessage } from './syslog-message.ts';

const WAITING_CHARS_MAX = 4 * 1024 * 1024; // About 15,000 lines.
const BATCH_SIZE = 200;
const RETRY_MS_MIN = 250;
const RETRY_MS_MAX = 30_000;
const RECOVERY_MS = 1_000; // A connection must last this long to count as recovered, because UDP and `logger` report errors late.
const FLUSH_TIMEOUT_MS = 1_000; // How long shutdown waits for the last lines to be sent.
const SYSLOG_WARNING = 4;
const LOG_LEVEL_WARN = 40;

export interface SyslogSender {
  push(message: SyslogMessage): void;
  close(): Promise<void>;
}

/** `onState` is called with the problem when sending starts to fail, and with null when it recovers. */
export function createSyslogSender(
  open: () => Promise<SyslogConnection>,
  onState: (problem: string | null) => void,
): SyslogSender {
  const waiting: SyslogMessage[] = [];
  const closeController = new AbortController();
  let waitingChars = 0;
  let dropped = 0;
  let retryMs = RETRY_MS_MIN;
  let connection: SyslogConnection | null = null;
  let problem: string | null = null;
  let running: Promise<void> | null = null;
  const notify = (currentProblem: string | null): void => {
    const hasChanged = (currentProblem === null) !== (problem === null);
    problem = currentProblem;
    if (hasChanged) onState(currentProblem);
  };

  async function sendBatch(): Promise<void> {
    connection ??= await open();
    const batch = waiting.slice(0, BATCH_SIZE);
    const lost = dropped;
    await connection.send([...batch, ...(lost > 0 ? [createLossNotice(lost)] : [])]);
    if (problem !== null) await pause(RECOVERY_MS, closeController.signal).then(() => connection?.send([]));
    dropped -= lost;
    for (const { text } of waiting.splice(0, batch.length)) waitingChars -= text.length;
    retryMs = RETRY_MS_MIN;
    notify(null);
  }

  async function run(): Promise<void> {
    while (waiting.length > 0 && !closeController.signal.aborted) {
      await sendBatch().catch(async (error: Error & { code?: string }) => {
        connection?.destroy();
        connection = null;
        notify(error.message || (error.code ?? 'no connection'));
        await pause(retryMs, closeController.signal);
        retryMs = Math.min(retryMs * 2, RETRY_MS_MAX);
      });
    }
    running = null;
  }

  return {
    push(message) {
      if (closeController.signal.aborted) return;
      if (waitingChars + message.text.length > WAITING_CHARS_MAX) dropped += 1;
      else {
        waiting.push(message);
        waitingChars += message.text.length;
        running ??= run();
      }
    },
    async close() {
      if (running)
        await withTimeout(
          running.then(() => connection?.end()),
          FLUSH_TIMEOUT_MS,
        ).catch(() => {});
      closeController.abort();
      connection?.destroy();
      connection = null;
    },
  };
}

function createLossNotice(lines: number): SyslogMessage {
  const text = JSON.stringify({
    level: LOG_LEVEL_WARN,
    process: 'start',
    lines,
    msg: 'log lines were dropped',
  });
  return { severity: SYSLOG_WARNING, atMs: Date.now(), kind: 'log', text };
}
