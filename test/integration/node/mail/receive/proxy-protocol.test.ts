/** SMTP behind a load balancer whose address also lies in the inside listener's `peers`. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { pino } from 'pino';
import { start } from '#node/mail/receive/start.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { freePort } from '#test/support/free-port.ts';
import { until } from '#test/support/gateway/until.ts';
import { runHaproxy } from '#test/support/haproxy.ts';
import { RawSmtpClient } from '#test/support/node/mail/receive/raw-smtp-client.ts';
import { spoolFolder } from '#test/support/node/mail/receive/running-receive.ts';
import { selfSigned } from '#test/support/node/mail/receive/self-signed.ts';
import { PROXY_LOCAL, proxyV1, proxyV2 } from '#test/support/proxy-header.ts';

const BALANCER = '127.0.0.2';
const MAIL_SERVER = '127.0.0.3';
const STRANGER = '127.0.1.9';
const HEADERS_WITHOUT_CLIENT = [
  PROXY_LOCAL,
  'PROXY UNKNOWN\r\n',
  proxyV1(BALANCER),
  proxyV1(`::ffff:${BALANCER}`),
];

async function startListener(t: TestContext, rules: object[] = []) {
  const folder = spoolFolder();
  const { layout } = folder;
  writeFileSync(layout.receiveConnectionRules, JSON.stringify({ v: 1, rules, limits: {} }));
  const [inside, outside, plain, tls] = await Promise.all([freePort(), freePort(), freePort(), freePort()]);
  const proxyProtocol = [BALANCER];
  const peers = ['127.0.0.0/24'];
  const settings = settingsSchema.parse({
    receive: {
      ...selfSigned(folder.root),
      connectionsPerPeerMax: 10,
      submission: { address: '127.0.0.1', port: 'none', tlsPort: tls, peers, proxyProtocol },
      listeners: [
        { name: 'inside', port: inside, zone: 'inside', peers, proxyProtocol },
        { name: 'outside', port: outside, zone: 'outside', proxyProtocol },
        { name: 'plain', port: plain, zone: 'inside', peers },
      ],
    },
  });
  const logged: string[] = [];
  const running = await start({
    settings,
    layout,
    log: pino({}, { write: (line) => void logged.push(line) }),
  });
  t.after(() => running.stop().then(folder.remove));
  const readTraces = (): string =>
    readdirSync(layout.trace)
      .filter((name) => !name.endsWith('state.json'))
      .map((name) => readFileSync(join(layout.trace, name), 'utf8'))
      .join('');
  async function send(client: RawSmtpClient) {
    await client.envelope();
    await client.expectReply('Subject: a\r\n\r\nb\r\n.', 250);
    const { header, bytes } = (await folder.mails()).at(-1)!;
    return { ...header.session, text: bytes.toString() };
  }
  return { inside, outside, plain, tls, logged, readTraces, send, stop: running.stop };
}

async function connectFrom(port: number, from: string, header: string | Buffer = ''): Promise<RawSmtpClient> {
  const client = await RawSmtpClient.to(port, '127.0.0.1', from);
  client.raw(header);
  return client;
}

async function connectAndGreet(port: number, from: string, header?: string | Buffer): Promise<RawSmtpClient> {
  const client = await connectFrom(port, from, header);
  await client.expect(220);
  await client.expectReply('EHLO client.example', 250);
  return client;
}

it('applies peers, rules and limits to the client address in the PROXY header, and records that address', async (t) => {
  const { inside, outside, send, readTraces } = await startListener(t, [
    { name: 'slow', peers: ['203.0.113.0/24'], perMinute: { connections: 1 } },
  ]);
  const session = await send(await connectAndGreet(outside, BALANCER, proxyV1('2001:db8::7')));
  assert.equal(session.peerAddress, '2001:db8::7');
  assert.equal(session.peerPort, 40000);
  assert.equal(session.localPort, 25);
  assert.match(session.text, /^Received: from client.example \(\[IPv6:2001:db8::7\]\)/);
  assert.equal((await send(await connectAndGreet(inside, BALANCER, proxyV1(MAIL_SERVER)))).zone, 'inside');
  await (await connectFrom(inside, BALANCER, proxyV1('198.51.100.4'))).expect('554 5.7.1');
  await until(() => readTraces().includes('198.51.100.4'), 10_000, readTraces);

  await connectAndGreet(outside, BALANCER, proxyV1('203.0.113.1'));
  await (await connectFrom(outside, BALANCER, proxyV1('203.0.113.1'))).expect(421);
  for (let i = 0; i < 10; i++) await connectAndGreet(outside, BALANCER, proxyV1('198.51.100.5'));
  await (await connectFrom(outside, BALANCER, proxyV1('198.51.100.5'))).expect('421 4.7.0');
  await connectAndGreet(outside, BALANCER, proxyV1('198.51.100.6'));
});

it("never trusts the balancer's own address, on any listener", async (t) => {
  const { inside, outside, plain, send } = await startListener(t, [
    { name: 'proxies', peers: ['127.0.0.0/24'], xclient: 'login' },
  ]);
  await (await connectAndGreet(outside, MAIL_SERVER)).expectReply('XCLIENT LOGIN=boss', 220);
  for (const header of HEADERS_WITHOUT_CLIENT) {
    await (await connectAndGreet(inside, BALANCER, header)).expectReply(
      'MAIL FROM:<a@ours.example>',
      '451 4.7.1',
    );
    const client = await connectAndGreet(outside, BALANCER, header);
    await client.expectReply('XCLIENT LOGIN=boss', 5); // Any 5xx reply.
    const { zone, peerAddress } = await send(client);
    assert.equal(zone, 'outside');
    assert.equal(peerAddress, BALANCER);
  }
  await (await connectAndGreet(plain, BALANCER)).expectReply('MAIL FROM:<a@ours.example>', '451 4.7.1');
});

it('requires the header from the balancer, and rejects it from others', async (t) => {
  const { inside, outside, send, readTraces } = await startListener(t);
  await (await connectFrom(inside, BALANCER, 'EHLO client.example\r\n')).expectClosed();
  assert.equal((await send(await connectAndGreet(inside, MAIL_SERVER))).zone, 'inside');
  // 0x21 is the PROXY command of version 2, and 0x11 is TCP over IPv4.
  for (const header of [proxyV1(MAIL_SERVER), proxyV2(0x21, 0x11, Buffer.alloc(12, 1))]) {
    const client = await connectFrom(outside, STRANGER, header);
    let lastReply = '';
    for (let reply = await client.readReply(); reply !== null; reply = await client.readReply())
      lastReply = reply.lines.join();
    assert.match(lastReply, /^421 4.7.0 PROXY protocol not accepted/);
  }
  await until(() => readTraces().includes('PROXY protocol not accepted'), 10_000, readTraces);
});

for (const option of ['send-proxy', 'send-proxy-v2'])
  it(`works with HAProxy, whose checks leave no trace: ${option}`, async (t) => {
    const gateway = await startListener(t, [{ name: 'slow', perMinute: { connections: 2 } }]);
    const [smtp, smtps] = await Promise.all([freePort(), freePort()]);
    const linesAtStart = gateway.logged.length;
    const haproxy = await runHaproxy(`defaults
      timeout connect 5s
      timeout client 30s
      timeout server 30s
      timeout check 5s
      option smtpchk EHLO balancer.example
      default-server source ${BALANCER} ${option} check check-send-proxy inter 500ms fall 100
    listen smtp
      bind 127.0.0.1:${smtp}
      server one 127.0.0.1:${gateway.inside}
    listen smtps
      bind 127.0.0.1:${smtps}
      server one 127.0.0.1:${gateway.tls} check-ssl verify none
`);
    t.after(haproxy.stop);
    let passes = 0;
    const isUp = async () => Object.values(await haproxy.servers()).every((state) => state === 'UP L7OK');
    await until(
      async () => (await isUp()) && ++passes > 40, // Enough for more checks than the rule allows connections.
      20_000,
      () => `${passes} passes`,
    );
    assert.deepEqual(gateway.logged.slice(linesAtStart), []);
    assert.equal(gateway.readTraces(), '');

    const client = await connectAndGreet(smtp, MAIL_SERVER);
    await client.expectReply('STARTTLS', 220);
    await client.startTls();
    await client.expectReply('EHLO client.example', 250);
    const { zone, peerAddress } = await gateway.send(client);
    assert.equal(zone, 'inside');
    assert.equal(peerAddress, MAIL_SERVER);
    await (await connectFrom(smtp, STRANGER)).expect('554 5.7.1');

    const device = await connectFrom(smtps, MAIL_SERVER);
    await device.startTls();
    await device.expect(220);
    await device.expectReply('EHLO printer.example', 250);
    await device.expectReply('MAIL FROM:<a@ours.example>', '530 5.7.0'); // The balancer's own address would get 451.
    await assert.rejects((await connectFrom(smtps, STRANGER)).startTls());
  });
