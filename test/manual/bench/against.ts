/**
 * Runs benchmarks against an earlier commit, alternating the two gateways on this machine, to show whether a change has
 * cost speed or memory. Ratios against other programs cannot show that: they vary by a fifth between machines.
 */

import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { PROGRAM } from '#test/support/program.ts';
import { benchGateway, importFile, PARTNER, PASS_THROUGH, protectedBy, SENDER } from './bench-gateway.ts';
import { type BenchRow, inRounds, type Round, ratioRow } from './bench-row.ts';
import type { EarlierProgram } from './earlier-program.ts';
import { gpgHome } from './gpg-home.ts';
import { type MailAuthority, mailAuthority } from './mail-authority.ts';
import { countingSink, type Load, throughput } from './mail-load.ts';
import { measuredSizes } from './measured-sizes.ts';
import { measureMemory } from './memory.ts';
import { gatewayTime } from './processor-time.ts';
import {
  compareTurns,
  measurePeak,
  mixRounds,
  prepareTraffic,
  startSurroundings,
} from './production-rounds.ts';
import { singleGateway } from './production-sides.ts';
import { buildMessage } from './sample-messages.ts';
import { ROUNDS, scaled } from './scale.ts';
import { createSmimeUsers, importSmimeUsers, incomingFile } from './smime-users.ts';
import { repeated, sendLoad, timedSink } from './timed-load.ts';

const LONG_ROUNDS = 3 * ROUNDS;
const MAILS = scaled(1000);
const WARM_UP_MAILS = scaled(1500);
const WARM_UP_ROUNDS = 6;

interface Measure extends Pick<Load, 'from' | 'to' | 'keepConnections' | 'file'> {
  readonly id: string;
  readonly text: string;
}

interface Setting {
  readonly rules: RuleSet['rules'];
  readonly configure?: (gateway: Gateway) => Promise<void>;
  readonly measures: readonly Measure[];
}

interface Sides {
  readonly product: Gateway;
  readonly anchor: Gateway;
}

function buildSettings(ca: MailAuthority, openPgpKey: string): Setting[] {
  const out = { from: SENDER, to: PARTNER };
  const smime = (bits: number) => ({
    text: `S/MIME sign + encrypt, RSA-${bits}`,
    from: `alice${bits}@example.org`,
    to: `bob${bits}@partner.example`,
  });
  const back = { from: smime(2048).to, to: smime(2048).from, file: incomingFile(ca) };
  return [
    {
      rules: PASS_THROUGH,
      measures: [
        { id: 'P1', text: 'pass-through, connections reused', ...out },
        { id: 'P2', text: 'pass-through, a connection per message', ...out, keepConnections: false },
      ],
    },
    {
      rules: protectedBy('smime'),
      configure: (gateway) => importSmimeUsers(gateway, ca),
      measures: [
        { id: 'P3', ...smime(2048) },
        { id: 'P4', ...smime(3072) },
        { id: 'P6', text: 'S/MIME decrypt + verify + path', ...back },
      ],
    },
    {
      rules: protectedBy('openpgp'),
      configure: (gateway) => importFile(gateway, openPgpKey),
      measures: [{ id: 'P5', text: 'OpenPGP sign + encrypt', ...out }],
    },
  ];
}

/** `turn` measures one gateway. */
async function measureRounds(
  { product, anchor }: Sides,
  turn: (gateway: Gateway) => Promise<number>,
): Promise<Round[]> {
  return inRounds(LONG_ROUNDS, async (round) => {
    // Alternate which side goes first, because the second is slowed while the first is still indexing its traces.
    if (round % 2 === 0) return { product: await turn(product), anchor: await turn(anchor) };
    return { anchor: await turn(anchor), product: await turn(product) };
  });
}

async function rateRows(earlier: EarlierProgram): Promise<BenchRow[]> {
  await using sink = await countingSink();
  using home = gpgHome();
  using ca = mailAuthority();
  createSmimeUsers(ca);
  const rows: BenchRow[] = [];
  for (const { rules, configure, measures } of buildSettings(ca, home.publicKey)) {
    await using product = await benchGateway(sink.port, rules, {}, PROGRAM);
    await using anchor = await benchGateway(sink.port, rules, {}, earlier.main, earlier.node);
    for (const gateway of [product, anchor]) await configure?.(gateway);
    for (const measure of measures) {
      const rate = ({ insidePort, outsidePort }: Gateway, mails: number): Promise<number> =>
        throughput({ ...measure, port: measure.file ? outsidePort : insidePort, sink, mails });
      for (const gateway of [product, anchor]) await rate(gateway, WARM_UP_MAILS);
      const rounds = await measureRounds({ product, anchor }, (gateway) => rate(gateway, MAILS));
      rows.push(
        ratioRow(measure.id, `${measure.text}, against commit ${earlier.commit}`, 'messages/s', rounds),
      );
    }
  }
  return rows;
}

/** The first step of production-cost.ts: RSA-3072 and a connection per message, without TLS, DKIM or content rules. */
async function bareCostRows(earlier: EarlierProgram): Promise<BenchRow[]> {
  using sink = await timedSink();
  using ca = mailAuthority();
  ca.person('bob', PARTNER, 3072);
  await using product = await benchGateway(sink.port, protectedBy('smime'), {}, PROGRAM);
  await using anchor = await benchGateway(sink.port, protectedBy('smime'), {}, earlier.main, earlier.node);
  for (const gateway of [product, anchor])
    for (const name of ['ca.pem', 'bob.pem']) await importFile(gateway, ca.pathTo(name));
  const rows: BenchRow[] = [];
  for (const { title, count, entity } of measuredSizes()) {
    const messages = repeated(buildMessage(SENDER, [PARTNER], entity), count);
    const load = {
      from: SENDER,
      to: [PARTNER],
      messages,
      keepConnections: false,
      arrivesAs: /enveloped-data/,
    };
    const cost = async (gateway: Gateway): Promise<number> => {
      const beforeMs = await gatewayTime(gateway);
      await sendLoad(sink, { ...load, port: gateway.insidePort });
      return ((await gatewayTime(gateway)) - beforeMs) / count;
    };
    for (const gateway of [product, anchor]) await inRounds(WARM_UP_ROUNDS, () => cost(gateway));
    const measure = `CPU time of bare S/MIME, ${title}, against commit ${earlier.commit}`;
    rows.push(ratioRow('P41', measure, 'ms', await measureRounds({ product, anchor }, cost)));
  }
  return rows;
}

async function productionRows(earlier: EarlierProgram): Promise<BenchRow[]> {
  await using cleanup = new AsyncDisposableStack();
  const around = await startSurroundings(cleanup);
  const anchor = await prepareTraffic(await singleGateway(around, earlier), around);
  const product = await prepareTraffic(await singleGateway(around), around);
  // The two programs are different files, so they share no pages.
  const peaks = {
    anchor: (await measurePeak(anchor)).totalMb,
    product: (await measurePeak(product)).totalMb,
  };
  const rounds = await mixRounds(product, anchor);
  const title = (measure: string): string =>
    `production, the mix: ${measure}, against commit ${earlier.commit}`;
  return [
    ratioRow('P41', title('rate'), 'messages/s', compareTurns(rounds, 'perSecond')),
    ratioRow('P41', title('CPU time per message'), 'ms', compareTurns(rounds, 'ms')),
    ratioRow('P41', title('peak PSS of all processes'), 'MB', [peaks]),
  ];
}

async function memoryRows(earlier: EarlierProgram): Promise<BenchRow[]> {
  const anchors = await measureMemory(earlier);
  return (await measureMemory()).map(({ id, measure, unit, product }, i) =>
    ratioRow(id, `${measure}; against commit ${earlier.commit}`, unit, [
      { product, anchor: anchors[i]!.product },
    ]),
  );
}

/** By the name of a benchmark. `smime` stands for the rates P1 to P6. */
export const COMPARISONS: Record<string, (earlier: EarlierProgram) => Promise<BenchRow[]>> = {
  production: productionRows,
  memory: memoryRows,
  smime: rateRows,
  'production-cost': bareCostRows,
};
