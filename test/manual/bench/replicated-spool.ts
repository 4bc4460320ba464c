/**
 * The replicated spool benchmark: replying 250 only once two gateways have the message, against a standalone gateway.
 * Measures throughput and the time to 250 for sequential messages. The cluster has one voter and one follower; both
 * sides deliver to the same sink.
 */

import { ScratchCluster } from '#test/support/cluster/run-cluster.ts';
import { until } from '#test/support/gateway/until.ts';
import { bareConnection } from './bare-smtp.ts';
import { benchGateway, configureGateway, PARTNER, PASS_THROUGH, SENDER } from './bench-gateway.ts';
import { alternate, type BenchRow, median, type Round, ratioRow } from './bench-row.ts';
import { countingSink, throughput } from './mail-load.ts';
import { textMessage } from './sample-messages.ts';
import { ROUNDS, scaled } from './scale.ts';
import { eachMs } from './stopwatch.ts';

const MAILS = scaled(1000);
const WARM_UP_MAILS = scaled(500);
const ACKS = scaled(200);
const MESSAGE = textMessage(SENDER, [PARTNER]);
const READY_MS = 60_000;

export async function bench(): Promise<BenchRow[]> {
  await using sink = await countingSink();
  const routes = [{ domain: '*', host: '127.0.0.1', port: sink.port, tls: 'none' }];
  const cluster = await ScratchCluster.start({
    settings: { send: { routes }, spool: { shadow: 'require' } },
  });
  try {
    await using single = await benchGateway(sink.port, PASS_THROUGH);
    await cluster.init();
    await configureGateway(cluster.first, PASS_THROUGH);
    const second = await cluster.join('gateway');
    await cluster.waitUntilHealthy(second);
    const ports = [cluster.first.insidePort, single.insidePort];
    await until(
      () => ackMs(ports[0]!, 1).then(Boolean, () => false),
      READY_MS,
      () => cluster.output(),
    );
    const rate = (port: number, mails = MAILS) =>
      throughput({ port, sink, mails, from: SENDER, to: PARTNER });
    for (const port of ports) await rate(port, WARM_UP_MAILS);
    const pairs = (measured: (port: number) => Promise<number>): Promise<Round[]> =>
      alternate(ROUNDS, { product: () => measured(ports[0]!), anchor: () => measured(ports[1]!) });
    const text = 'a second copy before 250, against a single gateway';
    return [
      ratioRow('P20', `throughput, ${text}`, 'messages/s', await pairs((port) => rate(port))),
      ratioRow('P20', `p50 of ack, ${text}`, 'ms', await pairs((port) => ackMs(port, ACKS))),
    ];
  } finally {
    await cluster.remove();
  }
}

/** The median time to 250 for sequential messages on one connection. */
async function ackMs(port: number, mails: number): Promise<number> {
  const connection = await bareConnection(port);
  const times = eachMs(mails, () => connection.send({ from: SENDER, to: [PARTNER] }, [MESSAGE]));
  return median(await times.finally(connection.close));
}
