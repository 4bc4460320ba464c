/**
 * The large message benchmark: messages with attachments, of every kind, beside Postfix, Postfix with a filter, and the
 * floor.
 */
import assert from 'node:assert/strict';
import { alternate, asDetail, type BenchRow, figureRow, ratioRow } from './bench-row.ts';
import { floorPeer } from './peer-floor.ts';
import type { Peer } from './peer-haraka.ts';
import { type PostfixPeer, postfixPeer } from './peer-postfix.ts';
import { gatewayTime, treeTime } from './processor-time.ts';
import { MB, mixSizes } from './sample-messages.ts';
import { listedIn, ROUNDS, scaled } from './scale.ts';
import { type Load, sendLoad } from './timed-load.ts';
import { type Kind, startTrafficTestbed, type TrafficTestbed } from './traffic-kinds.ts';

interface Workload {
  readonly title: string;
  /** Of one round. Every server gets the same messages. */
  readonly sizes: readonly number[];
}

const uniform = (size: number, count: number): number[] => new Array(scaled(count)).fill(size);
const WORKLOADS: Readonly<Record<string, Workload>> = {
  '1mb': { title: '1 MB', sizes: uniform(MB, 60) },
  '10mb': { title: '10 MB', sizes: uniform(10 * MB, 4) },
  mix: { title: 'mix', sizes: mixSizes(scaled(100)) },
};
/** Most mail is small, and it takes many messages until V8 has optimised the code that runs once for each. */
const WARM_UP = [uniform(20_000, 600), uniform(MB, 30)];

interface Figures {
  readonly perSecond: number;
  readonly cpuMs: number;
}

type Side = () => Promise<Figures>;
/** The figures of one round: `postfix`, and for each kind `NAME`, `NAME filter` and `NAME floor`. */
type Round = Record<string, Figures>;

interface Testbed extends TrafficTestbed {
  readonly postfix: PostfixPeer;
  readonly floor: Peer;
}

function createSide({ sink }: Testbed, load: Load, cpuMs: () => number | Promise<number>): Side {
  return async () => {
    const before = await cpuMs();
    const { perSecond } = await sendLoad(sink, load);
    return { perSecond, cpuMs: ((await cpuMs()) - before) / load.messages.length };
  };
}

/** The floor decrypts only its own format, so an incoming load is what it has made of an outgoing one. */
async function floorLoad(testbed: Testbed, kind: Kind, sizes: readonly number[]): Promise<Load> {
  const plain = testbed.loadOf({ ...kind, protect: undefined }, sizes);
  const load = { ...plain, port: testbed.floor.port, from: `${kind.name}@floor.example`, arrivesAs: /^/ };
  if (!kind.protect) return load;
  const passThrough = async (from: string, message: Buffer): Promise<Buffer> => {
    await sendLoad(testbed.sink, { ...load, from, messages: [message] });
    return testbed.sink.latest(kind.to)!;
  };
  const sealed = new Map<Buffer, Buffer>();
  for (const message of new Set(plain.messages)) {
    sealed.set(message, await passThrough(load.from.replace('-in@', '-out@'), message));
    const back = await passThrough(load.from, sealed.get(message)!);
    assert.ok(back.subarray(-message.length).equals(message), `the baseline damages ${kind.title}`);
  }
  return { ...load, messages: plain.messages.map((message) => sealed.get(message)!) };
}

async function createSides(
  testbed: Testbed,
  sizes: readonly number[],
  { withFilters }: { readonly withFilters: boolean },
): Promise<Record<string, Side>> {
  const { gateway, postfix, floor, kinds, loadOf } = testbed;
  const viaPostfix = (load: Load, port: number): Side =>
    createSide(testbed, { ...load, port, arrivesAs: /^/ }, () => treeTime(postfix.pid));
  const plain = loadOf({ ...kinds[0]!, protect: undefined }, sizes);
  const sides: Record<string, Side> = { postfix: viaPostfix(plain, postfix.port) };
  for (const kind of kinds) {
    sides[kind.name] = createSide(testbed, loadOf(kind, sizes), () => gatewayTime(gateway));
    sides[`${kind.name} floor`] = createSide(testbed, await floorLoad(testbed, kind, sizes), () =>
      treeTime(floor.pid),
    );
    if (kind.filter && withFilters)
      sides[`${kind.name} filter`] = viaPostfix(loadOf(kind, sizes), postfix.filterPorts[kind.name]!);
  }
  return sides;
}

function detailRows(
  { title, sizes }: Workload,
  kinds: readonly Kind[],
  rounds: readonly Round[],
): BenchRow[] {
  const meanMb = sizes.reduce((sum, size) => sum + size) / sizes.length / MB;
  return kinds.flatMap(({ name, filter, title: kind }) => {
    const compare = (side: string, sideTitle: string): BenchRow[] => {
      const pairs = (figure: keyof Figures) =>
        rounds.map((round) => ({ product: round[name]![figure], anchor: round[side]![figure] }));
      return [
        ratioRow('P34', `${title}, ${kind}: rate, against ${sideTitle}`, 'messages/s', pairs('perSecond')),
        ratioRow('P34', `${title}, ${kind}: CPU time, against ${sideTitle}`, 'ms', pairs('cpuMs')),
      ];
    };
    const volumes = rounds.map((round) => round[name]!.perSecond * meanMb);
    return [
      figureRow('P34', `${title}, ${kind}: volume`, 'MB/s', volumes),
      ...compare('postfix', 'Postfix'),
      ...(filter ? compare(`${name} filter`, 'the filter') : []),
      ...compare(`${name} floor`, 'the floor'),
    ].map(asDetail);
  });
}

function targetRows(rounds: readonly Round[]): BenchRow[] {
  const comparisons = [
    ['passed on, against Postfix', 'pass-out', 'postfix', 'perSecond'],
    ['S/MIME sign + encrypt, against Postfix + `openssl cms`', 'smime-out', 'smime-out filter', 'perSecond'],
    ['CPU time of S/MIME sign + encrypt, against the floor', 'smime-out', 'smime-out floor', 'cpuMs'],
    ['CPU time of incoming S/MIME, against outgoing', 'smime-in', 'smime-out', 'cpuMs'],
    ['CPU time of incoming OpenPGP, against outgoing', 'openpgp-in', 'openpgp-out', 'cpuMs'],
    ['CPU time of outgoing OpenPGP, against S/MIME', 'openpgp-out', 'smime-out', 'cpuMs'],
  ] as const;
  return comparisons
    .filter(([, product, anchor]) => rounds[0]![product] && rounds[0]![anchor])
    .map(([text, product, anchor, figure]) =>
      ratioRow(
        'P34',
        `1 MB: ${text}`,
        figure === 'cpuMs' ? 'ms' : 'messages/s',
        rounds.map((round) => ({ product: round[product]![figure], anchor: round[anchor]![figure] })),
      ),
    );
}

export async function bench(): Promise<BenchRow[]> {
  await using base = await startTrafficTestbed();
  const filters = Object.fromEntries(
    base.kinds.flatMap(({ name, filter }) => (filter ? [[name, filter]] : [])),
  );
  await using postfix = await postfixPeer(base.sink.port, filters);
  await using floor = await floorPeer(base.sink.port);
  const testbed = { ...base, postfix, floor };
  for (const kind of testbed.kinds) {
    await testbed.check(kind);
    if (kind.filter) await testbed.check(kind, postfix.filterPorts[kind.name]);
  }
  for (const sizes of WARM_UP) await alternate(1, await createSides(testbed, sizes, { withFilters: false }));
  const results: BenchRow[] = [];
  for (const size of listedIn('BENCH_SIZES', Object.keys(WORKLOADS))) {
    const rounds = await alternate(
      ROUNDS,
      await createSides(testbed, WORKLOADS[size]!.sizes, { withFilters: true }),
    );
    if (size === '1mb') results.push(...targetRows(rounds));
    results.push(...detailRows(WORKLOADS[size]!, testbed.kinds, rounds));
  }
  return results;
}
