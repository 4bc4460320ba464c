/**
 * The production benchmark: a gateway as it is really run, alone and as a pair, against Postfix with TLS, OpenDKIM and
 * an `openssl cms` filter. docs/development/benchmarks.md describes the settings and the messages.
 */
import assert from 'node:assert/strict';
import { asDetail, type BenchRow, figureRow, inRounds, rateRow, ratioRow } from './bench-row.ts';
import { withPhotos } from './ordinary-files.ts';
import { accountRows } from './production-account.ts';
import { createEntities, LETTER } from './production-mix.ts';
import {
  compareTurns,
  measurePeak,
  mixRounds,
  prepareTraffic,
  startSurroundings,
} from './production-rounds.ts';
import { gatewayPair, postfixWithFilter, singleGateway } from './production-sides.ts';
import type { Traffic } from './production-traffic.ts';
import { ROUNDS, scaled } from './scale.ts';

const LETTERS = scaled(500);
const LETTERS_OF_FILTER = scaled(150); // The filter is slow, and its rate does not depend on the count.
const PEER = 'Postfix + OpenDKIM + `openssl cms`';

async function photoRow(alone: Traffic): Promise<BenchRow> {
  assert.deepEqual(await alone.side.gateways[0]!.admin.query('status.ocr'), [], 'OCR is off');
  const photos = withPhotos(1 + ROUNDS).map((entity) => Buffer.from(entity, 'latin1'));
  const [, ...photoMs] = await inRounds(photos.length, async (n) => (await alone.send([photos[n]!])).ms);
  return figureRow('P41', 'production, a photo of 3 megapixels: CPU time per message', 'ms', photoMs);
}

export async function bench(): Promise<BenchRow[]> {
  await using cleanup = new AsyncDisposableStack();
  const around = await startSurroundings(cleanup);
  const peer = await prepareTraffic(await postfixWithFilter(around), around);
  const alone = await prepareTraffic(await singleGateway(around), around);
  const againstPeer = await mixRounds(alone, peer);
  // Before the pair starts, since its processes would share the program's pages.
  const peak = await measurePeak(alone);
  const letters = await inRounds(ROUNDS, async () => ({
    product: await alone.send(await createEntities(LETTER, LETTERS)),
    anchor: await peer.send(await createEntities(LETTER, LETTERS_OF_FILTER)),
  }));
  const account = await accountRows(alone);
  const photo = await photoRow(alone);
  const pair = await prepareTraffic(await gatewayPair(around), around);
  const pairAgainstOne = await mixRounds(pair, alone);
  const pairAgainstPeer = await mixRounds(pair, peer);
  const mix = (title: string): string => `production, the mix: ${title}`;
  return [
    rateRow('P41', mix(`one gateway, against ${PEER}`), compareTurns(againstPeer, 'perSecond')),
    rateRow('P41', mix(`a pair, against ${PEER}`), compareTurns(pairAgainstPeer, 'perSecond')),
    rateRow('P41', mix('a pair, against one gateway'), compareTurns(pairAgainstOne, 'perSecond')),
    rateRow('P41', `production, 20 KB: one gateway, against ${PEER}`, compareTurns(letters, 'perSecond')),
    ratioRow('P41', mix(`CPU time per message, against ${PEER}`), 'ms', compareTurns(againstPeer, 'ms')),
    figureRow('P41', mix('peak PSS of all processes'), 'MB', [peak.totalMb]),
    ...[...peak.byProcess].map(([name, mb]) =>
      asDetail(figureRow('P41', mix(`PSS at that peak, ${name}`), 'MB', [mb])),
    ),
    photo,
    ...account,
  ];
}
