/**
 * The erasure benchmark: previews and erases a user in a long event log, on a complete gateway that passes mail and is
 * polled meanwhile.
 */

import assert from 'node:assert/strict';
import { disclosureDecider, disclosureStream } from '#domain/admin/audit/disclosure.ts';
import { userDecider, userStream } from '#domain/users/user.ts';
import type { ErasurePreview } from '#node/admin/features/users/erasure/erasure-preview.ts';
import { toNewEvent } from '#node/storage/ledger/execute.ts';
import { benchGateway, listProcesses, PARTNER, PASS_THROUGH, SENDER } from './bench-gateway.ts';
import { type BenchRow, figureRow } from './bench-row.ts';
import { record } from './bulk-events.ts';
import { peakMb, resetPeak } from './process-memory.ts';
import { treeTime } from './processor-time.ts';
import { textMessage } from './sample-messages.ts';
import { scaled } from './scale.ts';
import { elapsedMs, slowestDuring } from './stopwatch.ts';
import { sendLoad, timedSink } from './timed-load.ts';

const EVENTS = scaled(20_000);
/** The length of the user's own stream, which is renamed in one append. */
const OWN_EVENTS = Number(process.env.BENCH_OWN_EVENTS ?? scaled(1000));
const USERS = EVENTS / 5;
const POLL_MS = 250;
const ADDRESS = 'ysolde.quixberg@example.org';

/** The user's own events, other users' seats, and exports, of which one in a hundred names the user. */
function eventAt(n: number) {
  const at = Date.now();
  const meta = { actor: 'operator/cli', reason: 'bench', requestId: `bench ${n}`, atMs: at };
  if (n < OWN_EVENTS + USERS) {
    const isOwn = n < OWN_EVENTS;
    const address = isOwn ? ADDRESS : `person.${n}@example.org`;
    const fields = { name: isOwn ? 'Ysolde Quixberg' : `Person ${n}`, language: 'en', at } as const;
    const event =
      isOwn && n > 0
        ? ({ type: 'PersonChanged', ...fields } as const)
        : ({ type: 'PersonEnrolled', address, ...fields } as const);
    return toNewEvent(userDecider, userStream(address), event, meta, 0);
  }
  const reason = `asked for by ${n % 100 === 0 ? ADDRESS : `person.${n % USERS}@example.org`}`;
  const event = { type: 'DataExported', what: 'certificates.export', about: '', at } as const;
  return toNewEvent(disclosureDecider, disclosureStream(event.what), event, { ...meta, reason }, 0);
}

export async function bench(): Promise<BenchRow[]> {
  using sink = await timedSink();
  await using gateway = await benchGateway(sink.port, PASS_THROUGH);
  const { admin } = gateway;
  const pids = [...listProcesses(gateway)].filter(([name]) => ['web', 'ledger', 'protect'].includes(name));
  const call = () => admin.query('people.locate', { name: 'example.org' });
  const load = {
    port: gateway.insidePort,
    from: SENDER,
    to: [PARTNER],
    messages: [textMessage(SENDER, [PARTNER])],
  };

  async function measureStep(step: string, act: () => Promise<unknown>): Promise<BenchRow[]> {
    for (const [, pid] of pids) resetPeak(pid);
    const cpuMs = (): number => treeTime(gateway.process().pid!);
    const cpuBeforeMs = cpuMs();
    const acting = elapsedMs(act);
    const [calls, messages] = await Promise.all([
      slowestDuring(acting, call, POLL_MS),
      slowestDuring(acting, () => sendLoad(sink, load), POLL_MS),
    ]);
    const what = `log of ${EVENTS.toLocaleString('en')} events, ${step}`;
    return [
      figureRow('P36', `${what}: duration`, 's', [(await acting) / 1000]),
      figureRow('P36', `${what}: CPU time`, 's', [(cpuMs() - cpuBeforeMs) / 1000]),
      ...pids.map(([name, pid]) => figureRow('P36', `${what}: peak of \`${name}\``, 'MB', [peakMb(pid)])),
      figureRow('P36', `${what}: slowest API call`, 's', [calls]),
      figureRow('P36', `${what}: slowest message`, 's', [messages]),
    ];
  }
  const preview = () => admin.query<ErasurePreview>('erasure.preview', { address: ADDRESS });
  await record(gateway, 0, EVENTS, eventAt);
  await admin.mutate('people.enroll', { address: SENDER, name: '' });
  await sendLoad(sink, load);
  const rows = [
    ...(await measureStep('preview', async () => assert.ok((await preview()).events >= OWN_EVENTS))),
    ...(await measureStep('erasure', () =>
      admin.mutate('erasure.erase', { address: ADDRESS, confirm: ADDRESS, reason: 'bench' }),
    )),
  ];
  assert.equal((await preview()).events, 0);
  return rows;
}
