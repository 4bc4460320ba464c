/** For the time travel test: a real gateway with an HSM, and its responses before and after a change on each page. */
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { generateKey } from 'openpgp';
import { type AdminClient, createAdminClient } from '#node/admin/client/admin-client.ts';
import { dataLayout, type Layout } from '#node/platform/config/layout.ts';
import { loadSettings } from '#node/platform/config/load-settings.ts';
import { builtPage } from '#test/support/e2e/built-page.ts';
import { runTryOut, type TryOut } from '#test/support/e2e/demo-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { type Cli, cli } from '#test/support/node/admin/cli/cli-run.ts';
import { PAST_PROCEDURES, procedureNames } from '#test/support/node/admin/server/declared-procedures.ts';
import { softHsm } from '#test/support/node/pki/hsm/softhsm.ts';
import { PROGRAM } from '#test/support/program.ts';
import {
  type ChangeContext,
  changeEverything,
  type Fixtures,
  PAUL,
  prepare,
  WAIT_MS,
} from './past-changes.ts';
import { type Answers, readAnswers, readHead } from './past-queries.ts';

/** Each of these calls records an event itself. */
const EXPORTS = procedureNames(
  ({ supportsPastView, discloses }) => supportsPastView === true && discloses !== 'nothing',
);
const OTHERS = [...PAST_PROCEDURES].filter((name) => !EXPORTS.includes(name));

interface CapturedState {
  readonly position: string;
  /** The log position and time of the queries. */
  readonly at: string;
  readonly answers: Answers;
}

export interface PastStage {
  readonly gateway: TryOut;
  readonly layout: Layout;
  readonly now: AdminClient;
  readonly run: Cli;
  /** The password of `admin`. */
  readonly password: string;
  readonly fixtures: Fixtures;
  /** A message sent before the changes. */
  readonly spoolId: string;
  readonly then: CapturedState;
  readonly later: CapturedState;
}

/** The gateway records some events by itself and shows them a moment later, so the queries are repeated until the log is stable. */
async function captureState({ now, gateway }: ChangeContext, fixtures: Fixtures): Promise<CapturedState> {
  let captured: CapturedState | undefined;
  await until(
    async () => {
      const exported = await readAnswers(now, fixtures, EXPORTS);
      const position = await readHead(now);
      const answers = await readAnswers(now, fixtures, OTHERS);
      captured = {
        position,
        at: `${position}@${new Date().toISOString()}`,
        answers: { ...exported, ...answers },
      };
      return (
        isDeepStrictEqual(answers, await readAnswers(now, fixtures, OTHERS)) &&
        position === (await readHead(now)) &&
        isDeepStrictEqual(exported, await readAnswers(now, fixtures, EXPORTS))
      );
    },
    WAIT_MS,
    gateway.output,
  );
  return captured!;
}

/** `atEnd` registers cleanup, which also runs if the setup fails. */
export async function pastStage(atEnd: (removal: () => unknown) => void): Promise<PastStage> {
  builtPage();
  const silent = createServer((socket) => socket.destroy());
  await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
  atEnd(() => silent.close());
  const hsm = softHsm();
  atEnd(hsm.remove);
  const gateway = await runTryOut(
    [process.execPath, PROGRAM],
    {},
    { hsm: hsm.makeToken('gateway').settings },
  );
  atEnd(gateway.remove);
  const config = join(gateway.folder, 'sealgate.yaml');
  const layout = dataLayout(loadSettings(config, undefined).data);
  const context: ChangeContext = {
    gateway,
    now: createAdminClient(layout),
    run: cli('--config', config),
    password: /password (\S+) \(shown/.exec(gateway.output())?.[1] ?? '',
    port: (silent.address() as AddressInfo).port,
  };
  const { certificate, spoolId } = await prepare(context);
  const { publicKey } = await generateKey({ userIDs: [{ email: PAUL }], format: 'object' });
  const fixtures = { certificate, laterKey: publicKey };
  const then = await captureState(context, fixtures);
  await changeEverything(context, fixtures);
  return { ...context, layout, fixtures, spoolId, then, later: await captureState(context, fixtures) };
}
