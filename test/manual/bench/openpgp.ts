/** P5: OpenPGP sign + encrypt end to end, against Postfix with a `gpg` filter of 8 processes with keys of the same kind. */
import { benchGateway, importFile, PARTNER, protectedBy, SENDER } from './bench-gateway.ts';
import { type BenchRow, inTurns, rowOf } from './bench-row.ts';
import { gpgHome } from './gpg-home.ts';
import { countingSink, throughput } from './mail-load.ts';
import { postfixPeer } from './peer-postfix.ts';

const ROUNDS = 3;
const MAILS = 300;
const MAILS_OF_FILTER = 100;
const WARM_UP_MAILS = 600;

export async function bench(): Promise<BenchRow[]> {
  const home = gpgHome();
  const sink = await countingSink();
  const toStop: (() => unknown)[] = [sink.stop, home.remove];
  try {
    const gateway = await benchGateway(sink.port, protectedBy('openpgp'));
    toStop.unshift(gateway.remove);
    await importFile(gateway, home.publicKey);
    const filter = await postfixPeer(sink.port, home.filter);
    toStop.unshift(filter.stop);
    const side = (port: number, mails: number) =>
      throughput({ port, sink, mails, from: SENDER, to: PARTNER, keepConnections: true });
    await side(gateway.insidePort, WARM_UP_MAILS);
    const rounds = await inTurns(ROUNDS, [
      () => side(gateway.insidePort, MAILS),
      () => side(filter.port, MAILS_OF_FILTER),
    ]);
    const pairs = rounds.map((values) => ({ product: values[0]!, anchor: values[1]! }));
    return [rowOf('P5', 'OpenPGP sign + encrypt, against Postfix + `gpg`', 'messages/s', pairs)];
  } finally {
    for (const stop of toStop) await stop();
  }
}
