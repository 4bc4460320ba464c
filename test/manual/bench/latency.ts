/**
 * The latency benchmark: the time from a message's first command to its 250 (ack) and to its arrival at the next hop
 * (delivery), at fixed rates.
 */
import {
  benchGateway,
  importPartner,
  PARTNER,
  PASS_THROUGH,
  protectedBy,
  publish,
  SENDER,
} from './bench-gateway.ts';
import { alternate, type BenchRow, figureRow, inRounds, median, quantile, ratioRow } from './bench-row.ts';
import { postfixPeer } from './peer-postfix.ts';
import { runTurn } from './processor-time.ts';
import { textMessage } from './sample-messages.ts';
import { ROUNDS, scaled } from './scale.ts';
import { type Load, repeated, sendLoad, timedSink } from './timed-load.ts';

const ROUND_SECONDS = 4;
const WARM_UP_MAILS = scaled(1500);
/** At full speed messages are handled in batches, so the JIT compiler still has work to do when they come singly. */
const PACED_WARM_UP_ROUNDS = 6;
const MESSAGE = textMessage(SENDER, [PARTNER]);

export async function bench(): Promise<BenchRow[]> {
  using sink = await timedSink();
  await using gateway = await benchGateway(sink.port, PASS_THROUGH);
  await using postfix = await postfixPeer(sink.port);
  const load = {
    port: gateway.insidePort,
    from: SENDER,
    to: [PARTNER],
    messages: repeated(MESSAGE, WARM_UP_MAILS),
  };
  const sendAtRate = (perSecond: number, more: Partial<Load> = {}) =>
    runTurn(gateway, () =>
      sendLoad(sink, {
        ...load,
        perSecond,
        messages: repeated(MESSAGE, scaled(perSecond * ROUND_SECONDS)),
        ...more,
      }),
    );
  const viaPostfix = { port: postfix.port };
  await sendLoad(sink, load);
  await sendAtRate(150, viaPostfix); // Starts its processes.
  const both = await alternate(ROUNDS, {
    product: () => sendAtRate(150),
    anchor: () => sendAtRate(150, viaPostfix),
  });
  const fast = both.map((round) => round.product);
  const slow = await alternate(ROUNDS, {
    product: async () => median((await sendAtRate(50)).ackMs),
    anchor: async () => median((await sendAtRate(50, viaPostfix)).ackMs),
  });
  await importPartner(gateway);
  await publish(gateway, protectedBy('smime'));
  const encrypted = { arrivesAs: /enveloped-data/ };
  await sendLoad(sink, { ...load, ...encrypted, messages: repeated(MESSAGE, WARM_UP_MAILS >> 1) });
  await inRounds(PACED_WARM_UP_ROUNDS, () => sendAtRate(100, encrypted));
  const smime = await inRounds(ROUNDS, () => sendAtRate(100, encrypted));
  const p99 = (what: string, rounds: (readonly number[])[]): BenchRow =>
    figureRow(
      'P11',
      `p99 of ${what}`,
      'ms',
      rounds.map((times) => quantile(times, 0.99)),
    );
  return [
    p99(
      'ack, pass-through at 150 messages/s',
      fast.map((round) => round.ackMs),
    ),
    ratioRow(
      'P11',
      'the same, against Postfix',
      'ms',
      both.map(({ product, anchor }) => ({
        product: quantile(product.ackMs, 0.99),
        anchor: quantile(anchor.ackMs, 0.99),
      })),
    ),
    p99(
      'delivery, pass-through at 150 messages/s',
      fast.map((round) => round.deliveryMs()),
    ),
    p99(
      'delivery, S/MIME at 100 messages/s (RSA-3072)',
      smime.map((round) => round.deliveryMs()),
    ),
    ratioRow('P12', 'p50 of ack at 50 messages/s, against Postfix', 'ms', slow),
  ];
}
