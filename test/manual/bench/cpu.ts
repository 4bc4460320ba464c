/**
 * The CPU benchmark: CPU time per message across all gateway processes, which is more stable than throughput on a
 * shared machine. Also the same by process and main thread, per message and per megabyte, and the limits that follow
 * for more cores.
 */
import { alternate, asDetail, type BenchRow, figureRow, inRounds, median, ratioRow } from './bench-row.ts';
import { postfixPeer } from './peer-postfix.ts';
import { type ProcessTime, timesDuring, treeTime } from './processor-time.ts';
import { MB, TEXT_ONLY_BYTES } from './sample-messages.ts';
import { ROUNDS, scaled } from './scale.ts';
import { sendLoad } from './timed-load.ts';
import { type Kind, startTrafficTestbed } from './traffic-kinds.ts';

const SMALL_MESSAGES = scaled(600);
/** A PDF costs several times as much. */
const SMALL_PDFS = scaled(100);
const LARGE_BYTES = 3 * MB;
const LARGE_MESSAGES = scaled(10);
const WARM_UP_ROUNDS = 3;
const AGAINST_POSTFIX = ['pass-out', 'smime-out', 'openpgp-out'];
const MAIL_PROCESSES = ['receive', 'protect', 'keys', 'send', 'web'];
const CORES = [8, 32];

/** Milliseconds by process, for one message or one megabyte. */
type Costs = ReadonlyMap<string, ProcessTime>;

const sumCosts = (costs: Costs): number => [...costs.values()].reduce((sum, { all }) => sum + all, 0);

function eachTime(names: Iterable<string>, of: (name: string, part: keyof ProcessTime) => number): Costs {
  return new Map([...names].map((name) => [name, { all: of(name, 'all'), main: of(name, 'main') }]));
}

const medianCosts = (rounds: readonly Costs[]): Costs =>
  eachTime(rounds[0]!.keys(), (name, part) => median(rounds.map((costs) => costs.get(name)![part])));

function processRows(kind: Kind, per: 'message' | 'MB', costs: Costs): BenchRow[] {
  const row = (part: string, ms: number): BenchRow =>
    asDetail(figureRow('P38', `${kind.title}: CPU time per ${per}, ${part}`, 'ms', [ms]));
  return [
    row('all processes', sumCosts(costs)),
    ...MAIL_PROCESSES.flatMap((name) => [
      row(`\`${name}\``, costs.get(name)!.all),
      row(`main thread of \`${name}\``, costs.get(name)!.main),
    ]),
  ];
}

function limitRows(kind: Kind, per: 'message' | 'MB', costs: Costs): BenchRow[] {
  const unit = per === 'MB' ? 'MB/s' : 'messages/s';
  const [busiest, { main }] = [...costs].reduce((a, b) => (b[1].main > a[1].main ? b : a));
  const onCores = (cores: number): BenchRow => {
    const perCore = sumCosts(costs) / cores;
    const cause = main > perCore ? `\`${busiest}\`` : 'the cores';
    const measure = `${kind.title}: calculated ${unit} on ${cores} cores, limited by ${cause}`;
    return asDetail(figureRow('P38', measure, unit, [1000 / Math.max(main, perCore)]));
  };
  const measure = `calculated limit of the busiest main thread, from its cost per ${per}: ${kind.title}`;
  return [figureRow('P38', measure, unit, [1000 / main]), ...CORES.map(onCores)];
}

export async function bench(): Promise<BenchRow[]> {
  await using testbed = await startTrafficTestbed([...AGAINST_POSTFIX, 'smime-in', 'openpgp-in', 'pdf-out']);
  const { gateway, sink, kinds, loadOf } = testbed;
  await using postfix = await postfixPeer(sink.port);
  const rows: BenchRow[] = [];
  for (const kind of kinds) {
    const small = loadOf(
      kind,
      new Array(kind.name === 'pdf-out' ? SMALL_PDFS : SMALL_MESSAGES).fill(TEXT_ONLY_BYTES),
    );
    const large = loadOf(kind, new Array(LARGE_MESSAGES).fill(LARGE_BYTES));
    const measureCosts = async (load: typeof small): Promise<Costs> => {
      const times = await timesDuring(gateway, () => sendLoad(sink, load));
      return eachTime(times.keys(), (name, part) => times.get(name)![part] / load.messages.length);
    };
    const isCompared = AGAINST_POSTFIX.includes(kind.name);
    const anchor = async (): Promise<number> => {
      if (!isCompared) return 0;
      const before = treeTime(postfix.pid);
      await sendLoad(sink, { ...small, port: postfix.port, arrivesAs: /^/ });
      return (treeTime(postfix.pid) - before) / small.messages.length;
    };
    const product = (): Promise<Costs> => measureCosts(small);
    await inRounds(WARM_UP_ROUNDS, product);
    if (rows.length === 0) await anchor(); // Starts Postfix's processes.
    const rounds = await alternate(ROUNDS, { product, anchor });
    await sendLoad(sink, large);
    const perLarge = medianCosts(await inRounds(ROUNDS, () => measureCosts(large)));
    const perMessage = medianCosts(rounds.map((round) => round.product));
    const perMb = eachTime(
      perMessage.keys(),
      (name, part) =>
        (Math.max(0, perLarge.get(name)![part] - perMessage.get(name)![part]) * MB) /
        (LARGE_BYTES - TEXT_ONLY_BYTES),
    );
    const pairs = rounds.map((round) => ({ ...round, product: sumCosts(round.product) }));
    if (isCompared)
      rows.push(
        ratioRow('P26', `CPU time per message: ${kind.title}, against relaying by Postfix`, 'ms', pairs),
      );
    rows.push(...processRows(kind, 'message', perMessage), ...processRows(kind, 'MB', perMb));
    rows.push(...limitRows(kind, 'message', perMessage), ...limitRows(kind, 'MB', perMb));
  }
  return rows;
}
