/**
 * The TLS relay benchmark: messages relayed unchanged, with STARTTLS on both hops and a connection per message, against
 * Postfix.
 */
import { createSecureContext } from 'node:tls';
import { TlsClient } from './bare-smtp.ts';
import { benchGateway, PARTNER, PASS_THROUGH, SENDER } from './bench-gateway.ts';
import { alternate, type BenchRow, rateRow } from './bench-row.ts';
import { mailAuthority } from './mail-authority.ts';
import { measuredSizes } from './measured-sizes.ts';
import { postfixPeer, tlsSettings } from './peer-postfix.ts';
import { runTurn } from './processor-time.ts';
import { assertTransport, waitForStartTls } from './production-settings.ts';
import { buildMessage } from './sample-messages.ts';
import { ROUNDS } from './scale.ts';
import { repeated, sendLoad, timedSink } from './timed-load.ts';

const WARM_UP_ROUNDS = 2;

export async function bench(): Promise<BenchRow[]> {
  using ca = mailAuthority();
  using sink = await timedSink(createSecureContext(ca.server()));
  const routes = [{ domain: '*', host: '127.0.0.1', port: sink.port }];
  await using gateway = await benchGateway(sink.port, PASS_THROUGH, { send: { routes } });
  await using postfix = await postfixPeer(sink.port, {}, tlsSettings(ca));
  await waitForStartTls(gateway);
  const tls = new TlsClient();
  const rows: BenchRow[] = [];
  for (const { title, count, entity } of measuredSizes()) {
    const envelope = { from: SENDER, to: [PARTNER] };
    const messages = repeated(buildMessage(SENDER, [PARTNER], entity), 2 * count);
    const rate = async (port: number): Promise<number> => {
      const { perSecond } = await sendLoad(sink, {
        ...envelope,
        port,
        messages,
        tls,
        keepConnections: false,
      });
      assertTransport(sink.arrivals, { tlsIn: true, tlsOut: true, dkim: false });
      return perSecond;
    };
    const sides = {
      product: () => runTurn(gateway, () => rate(gateway.insidePort)),
      anchor: () => rate(postfix.port),
    };
    await alternate(WARM_UP_ROUNDS, sides);
    rows.push(
      rateRow('P43', `relay with STARTTLS, ${title}, against Postfix`, await alternate(ROUNDS, sides)),
    );
  }
  return rows;
}
