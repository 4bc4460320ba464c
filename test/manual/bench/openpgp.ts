/**
 * The OpenPGP benchmark: OpenPGP sign + encrypt end to end, against Postfix with a `gpg` filter of 8 processes with
 * keys of the same kind.
 */
import assert from 'node:assert/strict';
import { benchGateway, importFile, latestMessage, PARTNER, protectedBy, SENDER } from './bench-gateway.ts';
import { alternate, type BenchRow, ratioRow } from './bench-row.ts';
import { gpgHome } from './gpg-home.ts';
import { countingSink, throughput } from './mail-load.ts';
import { postfixPeer } from './peer-postfix.ts';
import { runTurn } from './processor-time.ts';
import { ROUNDS, scaled } from './scale.ts';

const MAILS = scaled(400);
const MAILS_OF_FILTER = scaled(80);
const WARM_UP_MAILS = scaled(1000);

export async function bench(): Promise<BenchRow[]> {
  using home = gpgHome();
  await using sink = await countingSink();
  await using gateway = await benchGateway(sink.port, protectedBy('openpgp'));
  await importFile(gateway, home.publicKey);
  await using postfix = await postfixPeer(sink.port, { gpg: home.encryptFilter });
  const measureThroughput = (port: number, mails: number) =>
    throughput({ port, sink, mails, from: SENDER, to: PARTNER });
  async function measureEncryption(mails: number): Promise<number> {
    const rate = await runTurn(gateway, () => measureThroughput(gateway.insidePort, mails));
    assert.match((await latestMessage(gateway)).protections.join(), /signed and encrypted/);
    return rate;
  }
  await measureEncryption(WARM_UP_MAILS);
  const rounds = await alternate(ROUNDS, {
    product: () => measureEncryption(MAILS),
    anchor: () => measureThroughput(postfix.filterPorts.gpg!, MAILS_OF_FILTER),
  });
  return [ratioRow('P5', 'OpenPGP sign + encrypt, against Postfix + `gpg`', 'messages/s', rounds)];
}
