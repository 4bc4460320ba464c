/**
 * Sends log lines to a syslog server without blocking the writer. While the server is slow or down, lines are buffered;
 * beyond WAITING_CHARS_MAX, new ones are dropped and counted.
 */
import { setTimeout as pause } from 'node:timers/promises';
import type { SyslogLink, SyslogMessage } from './syslog-link.ts';

const WAITING_CHARS_MAX = 4 * 1024 * 1024; // About 15,000 lines.
const AT_ONCE = 200;
const AGAIN_MS_MIN = 250;
const AGAIN_MS_MAX = 30_000;
const STEADY_MS = 1_000; // A connection must last this long to count as recovered, because UDP and `logger` report errors late.
const LAST_LINES_MS = 1_000; // How long shutdown waits for the last lines to be sent.
const WARNING = 4;

export interface SyslogSender {
  take(message: SyslogMessage): void;
  close(): Promise<void>;
}

/** `onState` is called with the problem when sending starts to fail, and with null when it recovers. */
export function syslogSender(
  open: () => Promise<SyslogLink>,
  onState: (problem: string | null) => void,
): SyslogSender {
  const waiting: SyslogMessage[] = [];
  const closed = new AbortController();
  let [waitingChars, dropped, againMs] = [0, 0, AGAIN_MS_MIN];
  let link: SyslogLink | null = null;
  let problem: string | null = null;
  let running: Promise<void> | null = null;
  const rest = (ms: number): Promise<unknown> => pause(ms, null, { signal: closed.signal }).catch(() => {});
  const notify = (now: string | null): void => {
    const isNew = (now === null) !== (problem === null);
    problem = now;
    if (isNew) onState(now);
  };

  async function sendSome(): Promise<void> {
    link ??= await open();
    const some = waiting.slice(0, AT_ONCE);
    const lost = dropped;
    await link.send([...some, ...(lost > 0 ? [lossNotice(lost)] : [])]);
    if (problem !== null) await rest(STEADY_MS).then(() => link?.send([]));
    dropped -= lost;
    for (const { text } of waiting.splice(0, some.length)) waitingChars -= text.length;
    againMs = AGAIN_MS_MIN;
    notify(null);
  }

  async function run(): Promise<void> {
    while (waiting.length > 0 && !closed.signal.aborted) {
      await sendSome().catch(async (error: Error & { code?: string }) => {
        link?.destroy();
        link = null;
        notify(error.message || (error.code ?? 'no connection'));
        await rest(againMs);
        againMs = Math.min(againMs * 2, AGAIN_MS_MAX);
      });
    }
    running = null;
  }

  return {
    take(message) {
      if (closed.signal.aborted) return;
      if (waitingChars + message.text.length > WAITING_CHARS_MAX) dropped += 1;
      else {
        waiting.push(message);
        waitingChars += message.text.length;
        running ??= run();
      }
    },
    async close() {
      await Promise.race([running?.then(() => link?.end()).catch(() => {}), rest(LAST_LINES_MS)]);
      closed.abort();
      link?.destroy();
      link = null;
    },
  };
}

function lossNotice(lines: number): SyslogMessage {
  const text = JSON.stringify({ level: 40, process: 'start', lines, msg: 'log lines were dropped' });
  return { severity: WARNING, atMs: Date.now(), kind: 'log', text };
}
