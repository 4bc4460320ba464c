/**
 * The memory benchmark: the memory of an idle gateway, and its additional peak while large messages are signed and
 * encrypted.
 */
import { setTimeout as wait } from 'node:timers/promises';
import { STARTUP_CHECK_INTERVALS_MS } from '#node/platform/runtime/idle-memory.ts';
import { freePort } from '#test/support/free-port.ts';
import { serversInSync } from '#test/support/gateway/built-in-webmail.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import {
  benchGateway,
  importPartner,
  listProcesses,
  NO_NEXT_HOP,
  PARTNER,
  protectedBy,
  SENDER,
} from './bench-gateway.ts';
import { type BenchRow, figureRow, inRounds, ratioRow } from './bench-row.ts';
import type { EarlierProgram } from './earlier-program.ts';
import { peakMb, resetPeak, residentMb, treeMb } from './process-memory.ts';
import { buildMessage, KB, MB, textEntity } from './sample-messages.ts';
import { ROUNDS, scaled } from './scale.ts';
import { repeated, sendLoad, timedSink } from './timed-load.ts';

const AT_ONCE = 8;
/** Each process releases what its start has left behind at one of these checks. Until then, it is not idle. */
const SETTLE_MS = STARTUP_CHECK_INTERVALS_MS.reduce((sum, ms) => sum + ms, 2000);

const largest = (values: Map<string, number>): [string, number] =>
  [...values].reduce((a, b) => (b[1] > a[1] ? b : a));

/** After a normal start, because the very first one compiles everything. */
async function idleMb(gateway: Gateway): Promise<number> {
  await gateway.stop();
  await gateway.start();
  await wait(SETTLE_MS);
  return treeMb(gateway.process().pid!);
}

async function idleMbWithWebmail(earlier?: EarlierProgram): Promise<number> {
  const webmail = { builtIn: true, address: '127.0.0.1', port: await freePort(), linkPort: await freePort() };
  await using gateway = await benchGateway(
    NO_NEXT_HOP,
    protectedBy('smime'),
    { webmail },
    earlier?.main,
    earlier?.node,
  );
  await serversInSync(gateway, ['built-in-test-gateway']);
  return await idleMb(gateway);
}

export const bench = (): Promise<BenchRow[]> => measureMemory();

export async function measureMemory(earlier?: EarlierProgram): Promise<BenchRow[]> {
  const withWebmail = await idleMbWithWebmail(earlier); // First and alone: two gateways would share the program's pages.
  using sink = await timedSink();
  await using gateway = await benchGateway(sink.port, protectedBy('smime'), {}, earlier?.main, earlier?.node);
  await importPartner(gateway);
  const idlePss = await inRounds(ROUNDS, () => idleMb(gateway));
  const pids = listProcesses(gateway);

  /** The peak of each process while this many messages of this size are processed. */
  async function peaks(sizeBytes: number, count: number): Promise<Map<string, number>> {
    for (const pid of pids.values()) resetPeak(pid);
    const messages = repeated(buildMessage(SENDER, [PARTNER], textEntity(scaled(sizeBytes))), count);
    await sendLoad(sink, {
      port: gateway.insidePort,
      from: SENDER,
      to: [PARTNER],
      messages,
      arrivesAs: /enveloped-data/,
    });
    return new Map([...pids].map(([name, pid]) => [name, peakMb(pid)]));
  }
  await peaks(10 * KB, 1); // Generates the sender's keys.
  await wait(SETTLE_MS);
  const idle = new Map([...pids].map(([name, pid]) => [name, residentMb(pid)]));
  const [, anchor] = largest(await peaks(50 * MB, 1));
  const [, product] = largest(await peaks(100 * MB, 1));
  const eight = await peaks(50 * MB, AT_ONCE);
  const [most, mb] = largest(new Map([...eight].map(([name, peak]) => [name, peak - idle.get(name)!])));
  return [
    figureRow(
      'P13',
      `peak above idle, ${AT_ONCE} messages of 50 MB at once, largest process (\`${most}\`)`,
      'MB',
      [mb],
    ),
    ratioRow('P13', 'peak for a 100 MB message, against a 50 MB message', 'MB', [{ product, anchor }]),
    figureRow('P14', 'idle, PSS of all processes', 'MB', idlePss),
    figureRow('P14', 'idle with webmail, PSS of all processes', 'MB', [withWebmail]),
  ];
}
