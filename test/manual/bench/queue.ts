/**
 * A gateway with 100,000 messages queued for a server that is down. Measures startup, total memory, the queue list in
 * the admin UI, and the effect on other mail.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { queueFileOf } from '#node/storage/queue/queue-header.ts';
import { journalPath, type QueuedState } from '#node/storage/queue/queue-state.ts';
import { type MailCatcher, mailCatcher } from '../../support/gateway/mail-catcher.ts';
import type { Gateway } from '../../support/gateway/run-gateway.ts';
import { submit } from '../../support/gateway/submit.ts';
import { until } from '../../support/gateway/until.ts';
import { benchGateway, PARTNER, PASS_THROUGH, processesOf, SENDER } from './bench-gateway.ts';
import { type BenchRow, figureOf, median, rowOf } from './bench-row.ts';

const MAILS = Number(process.env.SEALGATE_BENCH_QUEUED ?? 100_000);
const SETTLE_MS = 5000;
const SENT = 200;
const PAUSE_MS = 20;
const ARRIVAL_MS = 60_000;

interface Figures {
  readonly seconds: number;
  readonly mb: number;
  /** The median time from the first command to arrival at the next hop. */
  readonly deliveryMs: number;
}

const memoryMb = (gateway: Gateway): number =>
  [...processesOf(gateway).values()]
    .map((pid) =>
      Number(/^Pss_Anon:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'))?.[1]),
    )
    .reduce((sum, kb) => sum + kb, 0) / 1000;

async function measured(gateway: Gateway, catcher: MailCatcher): Promise<Figures> {
  await gateway.stop();
  const from = performance.now();
  await gateway.start();
  const seconds = (performance.now() - from) / 1000;
  await wait(SETTLE_MS);
  const took: number[] = [];
  for (let n = 0; n < SENT; n++) {
    const before = catcher.mails.length;
    const atMs = performance.now();
    const mail = `From: ${SENDER}\r\nTo: ${PARTNER}\r\nSubject: ${n}\r\n\r\nhello\r\n`;
    await submit(gateway.insidePort, { from: SENDER, to: [PARTNER], mail });
    await until(
      () => catcher.mails.length > before,
      ARRIVAL_MS,
      () => 'a mail did not arrive',
    );
    took.push((catcher.mails.at(-1)?.atMs ?? 0) - atMs);
    await wait(PAUSE_MS);
  }
  return { seconds, mb: memoryMb(gateway), deliveryMs: median(took) };
}

/** Writes messages as `send` leaves them when their server is down: due for a retry in an hour. */
export function fillQueue({ layout }: Gateway, mails: number): void {
  const nowMs = Date.now();
  const lines: string[] = [];
  for (let n = 0; n < mails; n++) {
    const spoolId = `test-gateway.1.q${n}`;
    const queueId = `${spoolId}.0.0123456789ab`;
    writeFileSync(join(layout.queueReady, queueFileOf(queueId)), '');
    const address = `somebody-${n}@down-${n % 100}.example`;
    const answer = 'mail.down.example:25: ECONNREFUSED';
    const state: QueuedState = {
      ...{ queueId, spoolId, traceId: spoolId, kind: 'mail', sender: SENDER, queuedAtMs: nowMs - 3_600_000 },
      ...{ expiresAtMs: nowMs + 86_400_000, attempts: 3, nextAtMs: nowMs + 3_600_000, held: false },
      ...{ delayTold: false, unreachable: `mail.down.example:25/none`, lastAnswer: answer },
      recipients: [{ address, state: 'waiting', answer }],
    };
    lines.push(JSON.stringify(state));
  }
  const path = journalPath(layout);
  const before = existsSync(path) ? readFileSync(path, 'utf8') : '';
  writeFileSync(path, `${before}${lines.join('\n')}\n`);
}

export async function bench(): Promise<BenchRow[]> {
  const catcher = await mailCatcher();
  const gateway = await benchGateway(catcher.port, PASS_THROUGH);
  try {
    const empty = await measured(gateway, catcher);
    await gateway.stop();
    fillQueue(gateway, MAILS);
    const full = await measured(gateway, catcher);
    const looks: number[] = [];
    for (let n = 0; n < 20; n++) {
      const from = performance.now();
      await gateway.admin.query('queue.queuedEverywhere', { domain: `down-${n}.example` });
      looks.push(performance.now() - from);
    }
    const what = `${MAILS.toLocaleString('en')} queued messages`;
    return [
      figureOf('P21', `${what}: start of the gateway`, 's', [full.seconds]),
      figureOf('P21', `${what}: memory of all processes, more than without`, 'MB', [full.mb - empty.mb]),
      rowOf('P21', `${what}: delivery of other mail, against an empty queue`, 'ms', [
        { product: full.deliveryMs, anchor: empty.deliveryMs },
      ]),
      figureOf('P21', `${what}: list on the page`, 'ms', [median(looks)]),
    ];
  } finally {
    await gateway.remove();
    await catcher.close();
  }
}
