/**
 * The pass-through benchmark: messages relayed unchanged, durable before the 250 and counted at the next hop, against
 * Haraka and Postfix.
 */
import { benchGateway, PARTNER, PASS_THROUGH, SENDER } from './bench-gateway.ts';
import { alternate, type BenchRow, pairRounds, ratioRow } from './bench-row.ts';
import { countingSink, throughput } from './mail-load.ts';
import { harakaPeer } from './peer-haraka.ts';
import { postfixPeer } from './peer-postfix.ts';
import { runTurn } from './processor-time.ts';
import { ROUNDS, scaled } from './scale.ts';

const MAILS = scaled(1000);
const WARM_UP_ROUNDS = 2;

export async function bench(): Promise<BenchRow[]> {
  await using sink = await countingSink();
  await using gateway = await benchGateway(sink.port, PASS_THROUGH);
  await using haraka = await harakaPeer(sink.port);
  await using postfix = await postfixPeer(sink.port);
  const rows: BenchRow[] = [];
  for (const [id, keepConnections, text] of [
    ['P1', true, 'connections reused'],
    ['P2', false, 'a connection per message'],
  ] as const) {
    const measureThroughput = (port: number) => () =>
      throughput({ port, sink, mails: MAILS, from: SENDER, to: PARTNER, keepConnections });
    const sides = {
      product: () => runTurn(gateway, measureThroughput(gateway.insidePort)),
      Haraka: measureThroughput(haraka.port),
      Postfix: measureThroughput(postfix.port),
    };
    await alternate(WARM_UP_ROUNDS, sides);
    const rounds = await alternate(ROUNDS, sides);
    for (const name of ['Haraka', 'Postfix'] as const)
      rows.push(
        ratioRow(
          id,
          `pass-through, ${text}, against ${name}`,
          'messages/s',
          pairRounds(rounds, 'product', name),
        ),
      );
  }
  return rows;
}
