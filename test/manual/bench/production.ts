/**
 * The production benchmark: a gateway as it is really run, alone and as a pair, against Postfix with TLS, OpenDKIM and
 * an `openssl cms` filter. docs/development/benchmarks.md describes the settings and the messages.
 */
import assert from 'node:assert/strict';
import { createSecureContext } from 'node:tls';
import { poll } from '#node/platform/runtime/poll.ts';
import { alternate, type BenchRow, figureRow, inRounds, rateRow, ratioRow } from './bench-row.ts';
import { mailAuthority } from './mail-authority.ts';
import { withPdf, withPhotos, withVideo, withWordFile } from './ordinary-files.ts';
import { letterEntity } from './ordinary-mail.ts';
import { population } from './population.ts';
import { treeMb } from './process-memory.ts';
import { HEALTH_DATA, HEALTH_RULE, ORDINARY_RULE } from './production-settings.ts';
import { gatewayPair, postfixWithFilter, type Side, singleGateway } from './production-sides.ts';
import { Traffic, type Turn } from './production-traffic.ts';
import { KB, MB, mixSizes } from './sample-messages.ts';
import { ROUNDS, scaled } from './scale.ts';
import { repeated, timedSink } from './timed-load.ts';

const SENDERS = scaled(500);
const RECIPIENTS = scaled(5000);
const MIX_MESSAGES = scaled(200);
const LETTERS = scaled(500);
const LETTERS_OF_FILTER = scaled(150); // The filter is slow, and its rate does not depend on the count.
const WARM_UP_LETTERS = 2 * SENDERS;
const MEMORY_POLL_MS = 250;
/** dkimpy is too slow for the video. */
const OPENED_BYTES_MAX = 10 * MB;
const PEER = 'Postfix + OpenDKIM + `openssl cms`';

interface Content {
  readonly entity: Buffer;
  /** The wizard's rule that takes it. */
  readonly rule: string;
}

const content = (entity: string, rule: string): Content => ({ entity: Buffer.from(entity, 'latin1'), rule });

/** By the sizes of the mix. */
async function mixContents(): Promise<Map<number, Content>> {
  return new Map([
    [20 * KB, content(letterEntity(20 * KB), ORDINARY_RULE)],
    [300 * KB, content(withPdf(), ORDINARY_RULE)],
    [3 * MB, content(await withWordFile(3 * MB), ORDINARY_RULE)],
    [20 * MB, content(withVideo(20 * MB), HEALTH_RULE)],
  ]);
}

/** Opens a sample, and checks that `health` reads each readable kind to its last line. */
async function checkSamples(traffic: Traffic, samples: Iterable<Content>): Promise<void> {
  for (const { entity, rule } of samples) {
    await (entity.length > OPENED_BYTES_MAX ? traffic.send([entity]) : traffic.sendAndOpen(entity));
    await traffic.assertRule(rule);
  }
  const withHealthData = [
    letterEntity(20 * KB, HEALTH_DATA),
    withPdf(HEALTH_DATA),
    await withWordFile(3 * MB, HEALTH_DATA),
  ];
  for (const entity of withHealthData) {
    await traffic.send([Buffer.from(entity, 'latin1')]);
    await traffic.assertRule(HEALTH_RULE);
  }
}

async function peakMbDuring({ gateways }: Side, work: () => Promise<unknown>): Promise<number> {
  let peak = 0;
  const sample = async (): Promise<void> => {
    peak = Math.max(peak, treeMb(gateways[0]!.process().pid!));
  };
  const failed = Promise.withResolvers<never>();
  const stop = poll(MEMORY_POLL_MS, sample, failed.reject);
  await Promise.race([work(), failed.promise]).finally(stop);
  return peak;
}

export async function bench(): Promise<BenchRow[]> {
  await using cleanup = new AsyncDisposableStack();
  const ca = cleanup.use(mailAuthority());
  const sink = cleanup.use(await timedSink(createSecureContext(ca.server())));
  const people = cleanup.use(await population(SENDERS, RECIPIENTS));
  const around = { cleanup, sinkPort: sink.port, ca, people };
  const contents = await mixContents();
  const mix = mixSizes(MIX_MESSAGES).map((size) => contents.get(size)!.entity);
  const letters = (count: number): Buffer[] => repeated(contents.get(20 * KB)!.entity, count);

  async function warmedUp(side: Side, letterCount: number): Promise<Traffic> {
    const traffic = new Traffic(side, sink, around);
    await traffic.send(letters(letterCount));
    await checkSamples(traffic, contents.values());
    if (side.gateways.length > 0) await traffic.send(mix);
    console.error(`${side.name} is ready. STARTTLS: ${traffic.tls.summary()}`);
    return traffic;
  }

  const peer = await warmedUp(await postfixWithFilter(around), LETTERS_OF_FILTER);
  const alone = await warmedUp(await singleGateway(around), WARM_UP_LETTERS);
  // Before the pair starts, since its processes would share the program's pages.
  const peakMb = await peakMbDuring(alone.side, () => alone.send(mix));
  const pair = await warmedUp(await gatewayPair(around), 2 * WARM_UP_LETTERS);
  const rounds = await alternate(ROUNDS, {
    alone: () => alone.send(mix),
    pair: () => pair.send(mix),
    peer: () => peer.send(mix),
    letters: () => alone.send(letters(LETTERS)),
    peerLetters: () => peer.send(letters(LETTERS_OF_FILTER)),
  });
  assert.deepEqual(await alone.side.gateways[0]!.admin.query('status.ocr'), [], 'OCR is off');
  const photos = withPhotos(1 + ROUNDS).map((entity) => Buffer.from(entity, 'latin1'));
  const [, ...photoMs] = await inRounds(photos.length, async (n) => (await alone.send([photos[n]!])).ms);

  type Name = keyof (typeof rounds)[number];
  const compare = (product: Name, anchor: Name, figure: keyof Turn) =>
    rounds.map((round) => ({ product: round[product][figure], anchor: round[anchor][figure] }));
  return [
    rateRow(
      'P41',
      `production, the mix: one gateway, against ${PEER}`,
      compare('alone', 'peer', 'perSecond'),
    ),
    rateRow('P41', `production, the mix: a pair, against ${PEER}`, compare('pair', 'peer', 'perSecond')),
    rateRow('P41', 'production, the mix: a pair, against one gateway', compare('pair', 'alone', 'perSecond')),
    rateRow(
      'P41',
      `production, 20 KB: one gateway, against ${PEER}`,
      compare('letters', 'peerLetters', 'perSecond'),
    ),
    ratioRow(
      'P41',
      `production, the mix: CPU time per message, against ${PEER}`,
      'ms',
      compare('alone', 'peer', 'ms'),
    ),
    figureRow('P41', 'production, the mix: peak PSS of all processes', 'MB', [peakMb]),
    figureRow('P41', 'production, a photo of 3 megapixels: CPU time per message', 'ms', photoMs),
  ];
}
