/** One soak test: a gateway under mixed load, and then idle. */
import { readdirSync } from 'node:fs';
import { setTimeout as wait } from 'node:timers/promises';
import { poll } from '#node/platform/runtime/poll.ts';
import { waitForDiskIdle } from '#test/support/gateway/disk-changes.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { configureGateway, listProcesses } from '../bench/bench-gateway.ts';
import { signWithDkim, waitForStartTls } from '../bench/production-settings.ts';
import { heapProbe, readGauges } from './gauges.ts';
import { type Growth, growthIn, isTooMuch, type Sample } from './growth.ts';
import { MailAccount } from './mail-account.ts';
import { mailKinds, RULES } from './mail-kinds.ts';
import { type Operator, signInOperator } from './operator.ts';

const SAMPLES = 60;
const TURN_MS = 1000;
const RETRY_MS = 5000;
const REST_MS_MAX = 70 * 60_000; // Longer than the interval of the hourly background jobs.
const SETTLE_MS = 300_000; // Counters are saved, the log is signed and spare files are removed within minutes of the last message.

export interface SoakPlan {
  readonly forMs: number;
  readonly perSecond: number;
  /** Each fault is reported immediately, and the run continues. */
  readonly fault: (text: string) => void;
}

export interface SoakResult {
  readonly arrived: ReadonlyMap<string, number>;
  readonly changes: number;
  readonly growth: readonly Growth[];
  /** How long the gateway then had to stay idle without writing. */
  readonly restMs: number;
}

export async function soak(plan: SoakPlan): Promise<SoakResult> {
  const { forMs, fault } = plan;
  const account = new MailAccount(fault);
  const routes = [{ domain: '*', host: '127.0.0.1', port: await account.listen() }];
  process.env.NODE_OPTIONS = heapProbe(forMs / SAMPLES);
  const gateway = await runGateway({ send: { routes, retryAfterMs: [RETRY_MS] } });
  try {
    const pids = (): string => [...listProcesses(gateway)].join(' ');
    const first = pids();
    const operator = await signInOperator(gateway);
    const growth = growthIn(await underLoad(gateway, account, operator, plan));
    for (const { of, unit } of growth.filter(isTooMuch)) fault(`${of} has grown: ${unit}`);
    const restMs = Math.min(forMs / 10, REST_MS_MAX);
    await assertIdle(gateway, operator, restMs).catch((error: Error) => fault(error.message));
    if (pids() !== first) fault(`a process was started again: ${first}, then ${pids()}`);
    for (const [line] of gateway.output().matchAll(/^\{"level":[56]0,.*/gm)) fault(`in the log: ${line}`);
    return { arrived: account.arrived, changes: operator.changes(), growth, restMs };
  } finally {
    await gateway.remove();
    await account.close();
  }
}

async function underLoad(
  gateway: Gateway,
  account: MailAccount,
  operator: Operator,
  plan: SoakPlan,
): Promise<Sample[]> {
  const { forMs, perSecond, fault } = plan;
  await configureGateway(gateway, RULES);
  await signWithDkim(gateway, 'example.org');
  await waitForStartTls(gateway);
  const kinds = await mailKinds(gateway);
  const stopOperator = poll(TURN_MS, operator.visitPage, (error) => fault(`admin page: ${error.message}`));
  const end = new AbortController();
  const sending = account.send(gateway, kinds, perSecond, end.signal);
  const samples: Sample[] = [];
  try {
    for (let read = 0; samples.length < SAMPLES;) {
      await wait(forMs / SAMPLES);
      const printed = gateway.output().slice(read);
      read += printed.lastIndexOf('\n') + 1;
      const gauges = readGauges(gateway, printed);
      samples.push({ mails: account.sent, changes: operator.changes(), gauges });
      const pss = gauges.reduce((sum, { unit, value }) => sum + (unit === 'PSS MB' ? value : 0), 0);
      console.error(`${samples.length}/${SAMPLES}: ${account.sent} mails, PSS ${pss.toFixed(0)} MB`);
    }
  } finally {
    end.abort();
    await sending;
    await stopOperator();
  }
  for (const { name } of kinds)
    if (!account.arrived.has(name)) fault(`no mail of the kind '${name}' has arrived`);
  return samples;
}

/** Checks that no messages remain and nothing is written, even with an open admin UI and a metrics collector polling. */
async function assertIdle({ layout }: Gateway, operator: Operator, restMs: number): Promise<void> {
  const folders = [
    layout.spoolIncoming,
    layout.spoolReady,
    layout.spoolQuarantine,
    layout.queueIncoming,
    layout.queueReady,
  ];
  const listLeftFiles = (): string[] =>
    folders.flatMap((folder) => readdirSync(folder)).filter((name) => /\.(sgf|tmp)$/.test(name));
  await until(
    () => listLeftFiles().length === 0,
    SETTLE_MS,
    () => `message files are left: ${listLeftFiles().join(' ')}`,
  );
  const failed = Promise.withResolvers<never>();
  const stop = poll(TURN_MS, operator.poll, failed.reject);
  await Promise.race([waitForDiskIdle(layout, restMs, SETTLE_MS + 2 * restMs), failed.promise]).finally(stop);
}
