/**
 * The queue benchmark: a gateway with 100,000 messages queued for a server that is down. Measures startup, total
 * memory, the queue list in the admin UI, and the effect on other mail.
 */

import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { queueFileName } from '#node/storage/queue/queue-header.ts';
import { journalPath, type QueuedState } from '#node/storage/queue/queue-state.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { benchGateway, PARTNER, PASS_THROUGH, SENDER } from './bench-gateway.ts';
import { type BenchRow, figureRow, median, ratioRow } from './bench-row.ts';
import { gatewayMb } from './process-memory.ts';
import { textMessage } from './sample-messages.ts';
import { scaled } from './scale.ts';
import { eachMs, elapsedMs } from './stopwatch.ts';
import { repeated, sendLoad, type TimedSink, timedSink } from './timed-load.ts';

const MAILS = scaled(100_000);
const SETTLE_MS = 5000;
const OTHER_MAIL = repeated(textMessage(SENDER, [PARTNER]), scaled(200));

interface Figures {
  readonly seconds: number;
  readonly mb: number;
  /** The median time from the first command to arrival at the next hop. */
  readonly deliveryMs: number;
}

async function measure(gateway: Gateway, sink: TimedSink): Promise<Figures> {
  await gateway.stop();
  const seconds = (await elapsedMs(gateway.start)) / 1000;
  await wait(SETTLE_MS);
  const load = { port: gateway.insidePort, from: SENDER, to: [PARTNER], messages: OTHER_MAIL, perSecond: 40 };
  const deliveryMs = median((await sendLoad(sink, load)).deliveryMs());
  return { seconds, mb: gatewayMb(gateway, 'Pss_Anon'), deliveryMs };
}

/** Writes messages as `send` leaves them when their server is down: due for a retry in an hour. */
export function fillQueue({ layout }: Gateway, mails: number): void {
  const nowMs = Date.now();
  const lines: string[] = [];
  for (let n = 0; n < mails; n++) {
    const spoolId = `test-gateway.1.q${n}`;
    const queueId = `${spoolId}.0.0123456789ab`;
    writeFileSync(join(layout.queueReady, queueFileName(queueId)), '');
    const address = `somebody-${n}@down-${n % 100}.example`;
    const answer = 'mail.down.example:25: ECONNREFUSED';
    const state: QueuedState = {
      queueId,
      spoolId,
      traceId: spoolId,
      kind: 'mail',
      sender: SENDER,
      queuedAtMs: nowMs - 3_600_000,
      expiresAtMs: nowMs + 86_400_000,
      attempts: 3,
      nextAtMs: nowMs + 3_600_000,
      held: false,
      delayTold: false,
      unreachable: `mail.down.example:25/none`,
      lastAnswer: answer,
      recipients: [{ address, state: 'waiting', answer }],
    };
    lines.push(JSON.stringify(state));
  }
  const path = journalPath(layout);
  const before = existsSync(path) ? readFileSync(path, 'utf8') : '';
  writeFileSync(path, `${before}${lines.join('\n')}\n`);
}

export async function bench(): Promise<BenchRow[]> {
  using sink = await timedSink();
  await using gateway = await benchGateway(sink.port, PASS_THROUGH);
  const empty = await measure(gateway, sink);
  await gateway.stop();
  fillQueue(gateway, MAILS);
  const full = await measure(gateway, sink);
  const lists = await eachMs(20, (n) =>
    gateway.admin.query('queue.queuedEverywhere', { domain: `down-${n}.example` }),
  );
  const what = `${MAILS.toLocaleString('en')} queued messages`;
  return [
    figureRow('P21', `${what}: start-up time`, 's', [full.seconds]),
    figureRow('P21', `${what}: additional memory, all processes`, 'MB', [full.mb - empty.mb]),
    ratioRow('P21', `${what}: delivery of other mail, against an empty queue`, 'ms', [
      { product: full.deliveryMs, anchor: empty.deliveryMs },
    ]),
    figureRow('P21', `${what}: list in the admin UI`, 'ms', [median(lists)]),
  ];
}
