/**
 * The S/MIME benchmark: S/MIME end to end. Outgoing: sign and encrypt with RSA-2048 and RSA-3072, against Postfix with an
 * 8-process `openssl cms` filter. Incoming: decrypt, verify and validate the certificate path with a cached CRL,
 * against the outgoing rate.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { benchGateway, latestMessage, protectedBy } from './bench-gateway.ts';
import { alternate, type BenchRow, pairRounds, ratioRow } from './bench-row.ts';
import { mailAuthority } from './mail-authority.ts';
import { countingSink, throughput } from './mail-load.ts';
import { postfixPeer } from './peer-postfix.ts';
import { runTurn } from './processor-time.ts';
import { ROUNDS, scaled } from './scale.ts';
import { createSmimeUsers, importSmimeUsers, incomingFile, smimePair } from './smime-users.ts';

const MAILS = scaled(400);
const MAILS_OF_FILTER = scaled(80); // The filter is slow, and its rate does not depend on the count.
const WARM_UP_MAILS = scaled(1000);

export async function bench(): Promise<BenchRow[]> {
  let downloads = 0;
  await using crlServer = createServer((_, response) => {
    downloads += 1;
    response.setHeader('Connection', 'close').end(ca.crl());
  });
  await once(crlServer.listen(0, '127.0.0.1'), 'listening');
  using ca = mailAuthority(`http://127.0.0.1:${(crlServer.address() as AddressInfo).port}/ca.crl`);
  createSmimeUsers(ca);
  const short = smimePair(ca, 2048);
  const long = smimePair(ca, 3072);
  await using sink = await countingSink();
  await using gateway = await benchGateway(sink.port, protectedBy('smime'), {
    fetch: { allowPrivate: ['127.0.0.1/32'] },
  });
  await importSmimeUsers(gateway, ca);
  await using postfix = await postfixPeer(sink.port, {
    short: short.encryptFilter,
    long: long.encryptFilter,
  });

  const measureOutgoing = (port: number, { user, partner }: typeof short, mails: number) =>
    throughput({ port, sink, mails, from: user, to: partner });
  const back = {
    port: gateway.outsidePort,
    sink,
    from: short.partner,
    to: short.user,
    file: incomingFile(ca),
  };
  // The sink would count bounces too, so each turn ends with a look at what the gateway did.
  async function measureEncryption(pair: typeof short, mails: number): Promise<number> {
    const rate = await runTurn(gateway, () => measureOutgoing(gateway.insidePort, pair, mails));
    assert.match((await latestMessage(gateway)).protections.join(), /signed and encrypted/);
    return rate;
  }
  async function measureVerification(mails: number): Promise<number> {
    const rate = await runTurn(gateway, () => throughput({ ...back, mails }));
    const { verdict } = await latestMessage(gateway);
    assert.ok(
      verdict?.signature === 'valid' && !verdict.revocationUnknown && downloads > 0,
      JSON.stringify(verdict),
    );
    return rate;
  }
  await measureEncryption(short, WARM_UP_MAILS);
  await measureVerification(WARM_UP_MAILS);
  const rounds = await alternate(ROUNDS, {
    short: () => measureEncryption(short, MAILS),
    shortFilter: () => measureOutgoing(postfix.filterPorts.short!, short, MAILS_OF_FILTER),
    long: () => measureEncryption(long, MAILS),
    longFilter: () => measureOutgoing(postfix.filterPorts.long!, long, MAILS_OF_FILTER),
    incoming: () => measureVerification(MAILS),
  });
  const against = 'against Postfix + `openssl cms`';
  return [
    ratioRow(
      'P3',
      `S/MIME sign + encrypt, RSA-2048, ${against}`,
      'messages/s',
      pairRounds(rounds, 'short', 'shortFilter'),
    ),
    ratioRow(
      'P4',
      `S/MIME sign + encrypt, RSA-3072, ${against}`,
      'messages/s',
      pairRounds(rounds, 'long', 'longFilter'),
    ),
    ratioRow(
      'P6',
      'S/MIME decrypt + verify + path with a cached CRL, RSA-2048, against sign + encrypt',
      'messages/s',
      pairRounds(rounds, 'incoming', 'short'),
    ),
  ];
}
