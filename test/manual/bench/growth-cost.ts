/** The measurement shared by all parts of P27: CPU time per message across all gateway processes, and how it scales. */
import { setTimeout as wait } from 'node:timers/promises';
import SMTPConnection from 'nodemailer/lib/smtp-connection/index.js';
import type { MailPage } from '#node/admin/features/mail/messages/cluster-traces.ts';
import type { Gateway } from '../../support/gateway/run-gateway.ts';
import { until } from '../../support/gateway/until.ts';
import { type BenchRow, figureOf } from './bench-row.ts';
import type { CountingSink } from './mail-load.ts';
import { costOf } from './processor-time.ts';

const CONNECTIONS = 4;
const ARRIVAL_MS = 90_000;
const TRACED_MS = 50; // Journals buffer their lines.
const TRACED_MS_MAX = 5000;
const LINE = 'A line of a large attachment that has been encoded to text, 76 octets long.\r\n';

/** A gateway, and the server behind it. */
export interface Stand {
  readonly gateway: Gateway;
  readonly sink: CountingSink;
}

export interface Traffic {
  readonly from: string;
  readonly to: readonly string[];
  readonly mail: Buffer;
  readonly mails: number;
  /** The number of transactions in which each message reaches the next hop. Defaults to one per hundred recipients. */
  readonly transactions?: number;
  readonly isIncoming?: boolean;
  /** The interval between messages. By default they are sent as fast as they are accepted. */
  readonly everyMs?: number;
}

export const textOf = (sizeBytes: number): string => LINE.repeat(Math.ceil(sizeBytes / LINE.length));

/** `named` are listed in To; all other recipients are Bcc. */
export function mailOf(from: string, named: readonly string[], sizeBytes = 10_000): Buffer {
  const head = `From: ${from}\r\nTo: ${named.join(',\r\n ')}\r\nSubject: Minutes\r\nMIME-Version: 1.0\r\n`;
  return Buffer.from(`${head}Content-Type: text/plain\r\n\r\n${textOf(sizeBytes)}`);
}

/** Resolves when all have arrived, and their traces are indexed and counted. */
export async function carry({ gateway, sink }: Stand, traffic: Traffic): Promise<void> {
  const { from, to, mail, mails, everyMs = 0, transactions = Math.ceil(to.length / 100) } = traffic;
  const expected = sink.count() + mails * transactions;
  const port = traffic.isIncoming ? gateway.outsidePort : gateway.insidePort;
  const beganMs = performance.now();
  let sent = 0;
  const sendSome = async (): Promise<void> => {
    const connection = new SMTPConnection({
      host: '127.0.0.1',
      port,
      name: 'client.example',
      ignoreTLS: true,
    });
    await new Promise<void>((resolve, reject) => connection.once('error', reject).connect(() => resolve()));
    while (sent < mails) {
      const waitMs = beganMs + sent++ * everyMs - performance.now();
      if (waitMs > 0) await wait(waitMs);
      await new Promise((resolve, reject) =>
        connection.send({ from, to: [...to] }, mail, (error, done) =>
          error ? reject(error) : resolve(done),
        ),
      );
    }
    connection.quit();
  };
  await Promise.all(Array.from({ length: Math.min(CONNECTIONS, mails) }, sendSome));
  const missing = (): string => `${expected - sink.count()} transactions are missing\n${gateway.output()}`;
  await until(() => sink.count() >= expected, ARRIVAL_MS, missing);
  // A bounce also arrives at the sink, and would be measured instead of the real work.
  await wait(TRACED_MS);
  const last = (): Promise<MailPage> => gateway.admin.query('mails.list', { limit: 1 });
  const hasLeft = async (): Promise<boolean> => /^sen(t|ding)$/.test((await last()).rows[0]?.state ?? '');
  await until(hasLeft, TRACED_MS_MAX, () => 'the last mail has not left');
  await gateway.admin.query('mails.flow', {});
}

export const mailCost = (what: string, stand: Stand, traffic: Traffic): Promise<number> =>
  costOf(what, stand.gateway, traffic.mails, () => carry(stand, traffic));

/** Milliseconds by size, smallest size first. */
export type Costs = Map<number, number>;

/** The exponent of the last step: 1 if the cost grows linearly with the size, 0 if it is constant. */
export function slopeRow(what: string, costs: Costs): BenchRow {
  const [[small, little], [large, much]] = [...costs].slice(-2) as [[number, number], [number, number]];
  const steps = [...costs].map(
    ([size, ms]) => `${size.toLocaleString('en')}: ${ms.toFixed(ms < 100 ? 1 : 0)}`,
  );
  const slope = Math.log(much / little) / Math.log(large / small);
  return figureOf('P27', `slope by ${what} (${steps.join('; ')} ms)`, '', [slope]);
}
