/** The steps of the production benchmark, which are the same against Postfix and against an earlier commit. */
import { createSecureContext } from 'node:tls';
import { poll } from '#node/platform/runtime/poll.ts';
import { inRounds, type Round } from './bench-row.ts';
import { mailAuthority } from './mail-authority.ts';
import { population } from './population.ts';
import { ownMb } from './process-memory.ts';
import { sumByPart } from './process-parts.ts';
import { createEntities, createEntity, createMix, LETTER, MESSAGE_KINDS } from './production-mix.ts';
import { HEALTH_DATA, HEALTH_RULE, ORDINARY_RULE } from './production-settings.ts';
import type { Side, Surroundings } from './production-sides.ts';
import { Traffic, type Turn } from './production-traffic.ts';
import { MB } from './sample-messages.ts';
import { ROUNDS, scaled } from './scale.ts';
import { timedSink } from './timed-load.ts';

const SENDERS = scaled(500);
const RECIPIENTS = scaled(5000);
const MIX_MESSAGES = scaled(200);
const WARM_UP_LETTERS = 2 * SENDERS;
const WARM_UP_LETTERS_OF_FILTER = scaled(150);
const WARM_UP_MIXES = 2;
const MEMORY_POLL_MS = 250;
/** dkimpy is too slow for the video. */
const OPENED_BYTES_MAX = 10 * MB;

export interface Turns {
  readonly product: Turn;
  readonly anchor: Turn;
}

interface Peak {
  readonly totalMb: number;
  readonly byProcess: ReadonlyMap<string, number>;
}

export async function startSurroundings(cleanup: AsyncDisposableStack): Promise<Surroundings> {
  const ca = cleanup.use(mailAuthority());
  const sink = cleanup.use(await timedSink(createSecureContext(ca.server())));
  const people = cleanup.use(await population(SENDERS, RECIPIENTS));
  return { cleanup, sink, ca, people };
}

/** Opens a sample of each kind, and checks that `health` reads each readable kind to its last line. */
async function checkSamples(traffic: Traffic): Promise<void> {
  for (const kind of MESSAGE_KINDS) {
    const entity = await createEntity(kind);
    await (entity.length > OPENED_BYTES_MAX ? traffic.send([entity]) : traffic.sendAndOpen(entity));
    await traffic.assertRule(kind.rule);
    if (kind.rule !== ORDINARY_RULE) continue;
    await traffic.send([await createEntity(kind, HEALTH_DATA)]);
    await traffic.assertRule(HEALTH_RULE);
  }
}

/** Warms a side up, and checks its results. */
export async function prepareTraffic(side: Side, around: Surroundings): Promise<Traffic> {
  const traffic = new Traffic(side, around);
  const letters = side.gateways.length * WARM_UP_LETTERS || WARM_UP_LETTERS_OF_FILTER;
  await traffic.send(await createEntities(LETTER, letters));
  await checkSamples(traffic);
  if (side.gateways.length > 0)
    await inRounds(WARM_UP_MIXES, async () => traffic.send(await createMix(MIX_MESSAGES)));
  console.error(`${side.name} is ready. STARTTLS: ${traffic.tls.summary()}`);
  return traffic;
}

/** In each round, both sides get the same new messages. */
export const mixRounds = (product: Traffic, anchor: Traffic): Promise<Turns[]> =>
  inRounds(ROUNDS, async () => {
    const mix = await createMix(MIX_MESSAGES);
    const turns = { product: await product.send(mix), anchor: await anchor.send(mix) };
    const rates = `${turns.product.perSecond.toFixed(1)} against ${turns.anchor.perSecond.toFixed(1)}`;
    console.error(`the mix, ${product.side.name} against ${anchor.side.name}: ${rates} messages/s`);
    return turns;
  });

export const compareTurns = (rounds: readonly Turns[], figure: keyof Turn): Round[] =>
  rounds.map(({ product, anchor }) => ({ product: product[figure], anchor: anchor[figure] }));

/** The highest PSS of a single gateway during the mix. It has rounds of its own, because measuring slows the gateway. */
export async function measurePeak(traffic: Traffic): Promise<Peak> {
  let peak: Peak = { totalMb: 0, byProcess: new Map() };
  async function sample(): Promise<void> {
    const byProcess = sumByPart(traffic.side.gateways[0]!, ownMb);
    const totalMb = [...byProcess.values()].reduce((sum, mb) => sum + mb);
    if (totalMb > peak.totalMb) peak = { totalMb, byProcess };
  }
  const failed = Promise.withResolvers<never>();
  const stop = poll(MEMORY_POLL_MS, sample, failed.reject);
  const rounds = inRounds(ROUNDS, async () => traffic.send(await createMix(MIX_MESSAGES)));
  await Promise.race([rounds, failed.promise]).finally(stop);
  return peak;
}
