/** A send process for tests, inside the test's process, in its own folder and with a manual clock. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pino from 'pino';
import type { Envelope, EnvelopeRecipient } from '#domain/formats/smtp/envelope.ts';
import type { Dial } from '#node/mail/send/connections/dial.ts';
import { openQueueKey } from '#node/mail/send/queue/queue-key.ts';
import type { SendTraceRecord } from '#node/mail/send/queue/send-trace.ts';
import { startSending } from '#node/mail/send/start.ts';
import { dataLayout, type Layout } from '#node/platform/config/layout.ts';
import { type Settings, settingsSchema } from '#node/platform/config/settings.ts';
import type { RunningProcess } from '#node/platform/runtime/running-process.ts';
import { buildQueueId, type QueueHeader } from '#node/storage/queue/queue-header.ts';
import { createQueueWriter, type QueueWriter } from '#node/storage/queue/queue-writer.ts';
import { until } from '#test/support/gateway/until.ts';

export interface NewMail {
  readonly sender?: string | null;
  readonly recipients?: readonly (string | EnvelopeRecipient)[];
  readonly raw?: string | Buffer;
  readonly envelope?: Partial<Envelope>;
  readonly header?: Partial<QueueHeader>;
}

export interface SendFolder {
  readonly root: string;
  readonly layout: Layout;
  /** Queues a message and returns its ID. */
  queue(mail?: NewMail): Promise<string>;
  readonly writer: QueueWriter;
  /** The IDs of the queued messages. */
  queued(): string[];
  trace(): SendTraceRecord[];
  remove(): void;
}

export const MAIL =
  'From: ann@inside.example\r\nSubject: hello\r\nMessage-ID: <1@inside.example>\r\n\r\nHello\r\n';

let serial = 0;

export function newCopy(mail: NewMail, nowMs: number): { header: QueueHeader; chunks: Uint8Array[] } {
  const recipients = (mail.recipients ?? ['bob@outside.example']).map((r) =>
    typeof r === 'string' ? { address: r } : r,
  );
  const spoolId = `gateway-1.1.${String(++serial).padStart(8, '0')}`;
  const header: QueueHeader = {
    v: 1,
    queueId: buildQueueId(
      spoolId,
      0,
      recipients.map((r) => r.address),
    ),
    spoolId,
    envelope: {
      sender: mail.sender === undefined ? 'ann@inside.example' : mail.sender,
      recipients,
      body: '7BIT',
      smtpUtf8: false,
      requireTls: false,
      dsn: {},
      ...mail.envelope,
    },
    createdAtMs: nowMs,
    zone: 'outside',
    kind: 'mail',
    traceId: spoolId,
    ...mail.header,
  };
  return { header, chunks: [Buffer.from(mail.raw ?? MAIL)] };
}

/** `now`: the test's clock. */
export function sendFolder(now: () => number = Date.now): SendFolder {
  const root = mkdtempSync(join(tmpdir(), 'sealgate-send-'));
  const layout = dataLayout(root);
  openQueueKey(layout);
  const writer = createQueueWriter(layout);
  return {
    root,
    layout,
    writer,
    async queue(mail = {}) {
      const copy = newCopy(mail, now());
      await writer.write([copy]);
      return copy.header.queueId;
    },
    queued: () => readdirSync(layout.queueReady).map((name) => name.replace(/\.sgf$/, '')),
    trace: () =>
      readFileSync(join(layout.trace, 'send.jsonl'), 'utf8')
        .split('\n')
        .slice(0, -1)
        .map((line) => JSON.parse(line) as SendTraceRecord),
    remove: () => rmSync(root, { recursive: true, force: true }),
  };
}

export type Route = Settings['send']['routes'][number];

export function routeTo(port: number, domain = '*', tls: Route['tls'] = 'none'): Route {
  return { domain, host: '127.0.0.1', port, tls };
}

export interface RunningSend extends SendFolder {
  clock: { nowMs: number };
  readonly settings: Settings;
  /** Reloads the running process, as the supervisor does. */
  changeRoutes(routes: readonly Route[]): Promise<void>;
  stop(): Promise<void>;
  start(): Promise<void>;
}

/** `createDial` replaces DNS and the Internet for destinations that `routes` does not cover. */
export async function runningSend(
  routes: readonly Route[],
  send: Partial<Settings['send']> = {},
  createDial?: (folder: SendFolder, now: () => number) => Dial,
): Promise<RunningSend> {
  const clock = { nowMs: Date.now() };
  const now = (): number => clock.nowMs;
  const folder = sendFolder(now);
  const settings = settingsSchema.parse({
    hostname: 'gateway.test.example',
    send: { connectTimeoutMs: 5000, routes, ...send },
  });
  let running: RunningProcess | null = null;
  const begin = async (): Promise<void> => {
    const context = { settings, layout: folder.layout, log: pino({ level: 'silent' }) };
    running = await startSending(context, now, createDial?.(folder, now));
  };
  const stop = async (): Promise<void> => {
    await running?.stop();
    running = null;
    await folder.writer.close();
  };
  const changeRoutes = async (next: readonly Route[]): Promise<void> => {
    await running?.reload?.({ ...settings, send: { ...settings.send, routes: [...next] } });
    settings.send.routes = [...next];
  };
  await begin();
  return { ...folder, clock, settings, changeRoutes, stop, start: begin };
}

const WAIT_MS = 20_000; // The timeout allows for shared machines; success takes a few milliseconds.

export function waitUntil(condition: () => boolean | Promise<boolean>, what: string): Promise<void> {
  return until(condition, WAIT_MS, () => what);
}

export function waitUntilEmpty(folder: SendFolder): Promise<void> {
  return waitUntil(() => folder.queued().length === 0, 'the queue is empty');
}
