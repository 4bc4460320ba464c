/** DNS checks of clients and domains, against a real resolver on the loopback interface and against a silent one. */
import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { after, before, describe, it } from 'node:test';
import { createDnsChecker } from '#node/mail/receive/connection-policy/dns-checks.ts';
import { type Resolver, startResolver } from '#test/support/gateway/validating-resolver.ts';
import { RawSmtpClient } from '#test/support/node/mail/receive/raw-smtp-client.ts';
import { runningReceive } from '#test/support/node/mail/receive/running-receive.ts';

const A = 1;
const PTR = 12;
const MX = 15;
const encodeDnsName = (name: string): Buffer =>
  Buffer.concat([
    ...name
      .split('.')
      .filter(Boolean)
      .map((label) => Buffer.from([label.length, ...Buffer.from(label)])),
    Buffer.from([0]),
  ]);
const encodeMx = (name: string): Buffer => Buffer.concat([Buffer.from([0, 10]), encodeDnsName(name)]);

describe('DNS checks', () => {
  let resolver: Resolver;
  before(async () => {
    resolver = await startResolver([
      {
        zone: 'sender.example',
        signed: false,
        records: [
          { name: 'mail', type: A, data: Buffer.from([192, 0, 2, 7]) },
          { name: 'local', type: A, data: Buffer.from([127, 0, 0, 7]) },
          { name: 'with-mx', type: MX, data: encodeMx('mail.sender.example') },
          { name: 'no-mail', type: MX, data: encodeMx('') },
        ],
      },
      {
        zone: '2.0.192.in-addr.arpa',
        signed: false,
        records: [
          { name: '7', type: PTR, data: encodeDnsName('mail.sender.example') },
          { name: '8', type: PTR, data: encodeDnsName('mail.sender.example') },
        ],
      },
      {
        zone: '0.0.127.in-addr.arpa',
        signed: false,
        records: ['7', '8'].map((name) => ({ name, type: PTR, data: encodeDnsName('local.sender.example') })),
      },
    ]);
  });
  after(() => resolver?.stop());

  it('pass a client name, HELO name or domain only if DNS confirms it', async () => {
    const { check } = createDnsChecker(resolver.server);
    assert.equal(await check('peerName', '192.0.2.7'), 'yes');
    assert.equal(await check('peerName', '192.0.2.8'), 'no', 'the name resolves to another address');
    assert.equal(await check('peerName', '192.0.2.9'), 'no');
    assert.equal(await check('heloName', 'mail.sender.example'), 'yes');
    assert.equal(await check('heloName', 'scanner.sender.example'), 'no');
    assert.equal(await check('heloName', '[192.0.2.9]'), 'yes');
    assert.equal(await check('senderDomain', 'with-mx.sender.example'), 'yes');
    assert.equal(await check('senderDomain', 'mail.sender.example'), 'yes', 'an address record is enough');
    assert.equal(await check('senderDomain', 'no-mail.sender.example'), 'no', 'null MX');
    assert.equal(await check('recipientDomain', 'misspelt.sender.example'), 'no');
  });

  it('give the Received field the name of a client, if the name resolves to its address', async () => {
    const gateway = await runningReceive({}, undefined, { fetch: { resolver: resolver.server } });
    try {
      for (const [localAddress, from] of [
        ['127.0.0.7', 'client.example (local.sender.example [127.0.0.7])'],
        ['127.0.0.8', 'client.example ([127.0.0.8])'],
      ]) {
        const smtp = await RawSmtpClient.to(gateway.outside, '127.0.0.1', localAddress);
        await smtp.expect(220);
        await smtp.expectReply('EHLO client.example', 250);
        await smtp.envelope();
        await smtp.expectReply('Subject: x\r\n\r\n.', 250);
        smtp.close();
        assert.equal(
          (await gateway.mails()).at(-1)?.bytes.toString().split('\r\n')[0],
          `Received: from ${from}`,
        );
      }
    } finally {
      gateway.remove();
    }
  });

  it('are inconclusive if the resolver is silent or absent', async () => {
    const silent = createSocket('udp4');
    await new Promise<void>((resolve) => silent.bind(0, '127.0.0.1', resolve));
    const { port } = silent.address();
    try {
      assert.equal(await createDnsChecker(`127.0.0.1:${port}`).check('senderDomain', 'x.example'), 'unsure');
      assert.equal(await createDnsChecker(`127.0.0.1:${port}`).resolvePeerName('192.0.2.7'), null);
    } finally {
      silent.close();
    }
    assert.equal(await createDnsChecker(`127.0.0.1:${port}`).check('peerName', '192.0.2.7'), 'unsure');
  });
});
