/** The real Exim and OpenSMTPD as clients and as next hops of the gateway, and protected mail between Exim and Postfix. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';
import { freePort } from '#test/support/free-port.ts';
import { publishRules } from '#test/support/gateway/dkim-stage.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { exportOwnCas } from '#test/support/gateway/own-cas.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import { type Postfix, postfix } from '#test/support/node/mail/send/real-servers.ts';
import { exim, openSmtpd, type Relay } from './other-mail-servers.ts';
import { untilStartTls } from './starttls-ready.ts';

const WAIT_MS = 90_000;
const SERVERS = { exim, opensmtpd: openSmtpd };
const MODES = ['plain', 'tls'] as const;
const BODY = 'Hello\r\n.\r\n..two dots\r\n';
const alice = 'alice@postfix.example';
const bob = 'bob@plain.exim.example';

let gateway: Gateway;
/** Behind the relays. */
let mailboxes: NextHop;
let ownServer: Postfix;
let partner: OpensslPartner;
const relays = new Map<string, Relay>();

before(async () => {
  const inside = await freePort();
  const outside = await freePort();
  mailboxes = await nextHop();
  ownServer = await postfix([`relayhost = [127.0.0.1]:${inside}`]);
  const routes: object[] = [{ domain: 'postfix.example', host: '127.0.0.1', port: ownServer.port }];
  for (const [name, start] of Object.entries(SERVERS)) {
    const relay = await start([
      { domain: 'postfix.example', port: outside, tls: false },
      ...MODES.map((mode) => ({ domain: `${mode}.example.org`, port: outside, tls: mode === 'tls' })),
      ...MODES.map((mode) => ({ domain: `${mode}.${name}.example`, port: mailboxes.port, tls: false })),
    ]);
    relays.set(name, relay);
    for (const mode of MODES) {
      const tls = mode === 'tls' ? 'mandatory' : 'none';
      routes.push({ domain: `${mode}.${name}.example`, host: '127.0.0.1', port: relay.port, tls });
    }
  }
  const listeners = [
    { name: 'inside', port: inside, zone: 'inside' },
    { name: 'outside', port: outside, zone: 'outside' },
  ];
  const running = await runGateway({
    receive: { listeners },
    send: { routes },
    protect: { hideInternalHosts: true },
  });
  gateway = { ...running, insidePort: inside, outsidePort: outside };
  for (const domain of ['postfix.example', ...MODES.map((mode) => `${mode}.example.org`)])
    await addOurDomain(gateway, domain);
  await publishRules(gateway, [
    { name: 'as it is', when: { subjectContains: 'unchanged' }, passes: [{ actions: [{ do: 'nothing' }] }] },
    ...DEFAULT_RULE_SET.rules,
  ]);
  await untilStartTls(gateway);
  partner = opensslPartner(bob);
});
after(async () => {
  for (const relay of relays.values()) await relay.stop();
  await ownServer?.stop();
  await mailboxes?.close();
  partner?.remove();
  await gateway?.remove();
});

const buildHeader = (from: string, to: string, subject = 'test'): string =>
  `From: ${from}\r\nTo: ${to}\r\nSubject: ${subject}\r\n`;
const unfold = (mail: Buffer): string => mail.toString().replace(/\r\n[ \t]+/g, ' ');
const listMailbox = (to: string): Buffer[] =>
  mailboxes.mails.filter((mail) => mail.to.includes(to)).map(({ raw }) => raw);

/** Returns when the relay has a 250 from its next hop, after which it sends no second copy. */
async function sendThroughRelay(name: string, send: (relay: Relay) => Promise<unknown>): Promise<void> {
  const relay = relays.get(name)!;
  const count = relay.confirmed();
  await send(relay);
  await until(
    () => relay.confirmed() > count,
    WAIT_MS,
    () => `${relay.log()}\n${gateway.output()}`,
  );
  const isIdle = async (): Promise<boolean> =>
    (await gateway.admin.query<unknown[]>('queue.list')).length === 0;
  await until(isIdle, WAIT_MS, () => gateway.output());
}

for (const name of Object.keys(SERVERS)) {
  for (const mode of MODES) {
    describe(`${name}, ${mode === 'tls' ? 'with' : 'without'} TLS`, () => {
      const internal = `${name}@${mode}.example.org`;
      const external = `jo@${mode}.${name}.example`;

      it('delivers a message to the gateway exactly once', async () => {
        const mail = `${buildHeader(external, internal)}\r\n${BODY}`;
        await sendThroughRelay(name, ({ port }) => submit(port, { from: external, to: [internal], mail }));
        const { raw, text } = await gateway.arrival(internal);
        assert.ok(text.endsWith(`\r\n\r\n${BODY}`), text);
        assert.equal(
          /by gateway\.example\.org with (\w+)/.exec(text)?.[1],
          mode === 'tls' ? 'ESMTPS' : 'ESMTP',
        );
        assert.match(unfold(raw), new RegExp(`^Received: from ${name}\\.example `, 'm'));
        assert.equal(gateway.delivered.filter(({ recipients }) => recipients.includes(internal)).length, 1);
      });

      it('gets a message from the gateway exactly once', async (t) => {
        if (mode === 'tls' && relays.get(name)?.log().includes('OpenSMTPD 6.'))
          return t.skip('OpenSMTPD 6 cannot serve TLS with OpenSSL 3, and the backport was not available');
        const mail = `${buildHeader(internal, external, 'unchanged')}\r\n${BODY}`;
        await sendThroughRelay(name, () =>
          submit(gateway.insidePort, { from: internal, to: [external], mail }),
        );
        const [raw = Buffer.alloc(0), ...more] = listMailbox(external);
        assert.ok(raw.includes(`\r\n\r\n${BODY}`), raw.toString());
        const protocol = new RegExp(`by ${name}\\.example (?:\\S+ )?with (\\w+)`).exec(unfold(raw))?.[1];
        assert.equal(protocol?.toUpperCase(), mode === 'tls' ? 'ESMTPS' : 'ESMTP');
        assert.equal(more.length, 0);
      });
    });
  }
}

describe('S/MIME between Postfix inside and Exim outside', () => {
  it('leaves encrypted and without internal hosts, and the reply is decrypted', async () => {
    const certificate = { fileName: 'bob.pem', base64: partner.certificate.toString('base64'), password: '' };
    await gateway.admin.mutate('certificates.import', { ...certificate, reason: 'test' });
    await sendThroughRelay('exim', async () =>
      ownServer.sendmail(alice, bob, `${buildHeader(alice, bob)}\r\nsecret plans\r\n`),
    );
    const [sent = Buffer.alloc(0), ...more] = listMailbox(bob);
    assert.equal(more.length, 0);
    assert.doesNotMatch(sent.toString(), /secret plans|by mx\.postfix\.example|from mx\.postfix\.example/);
    assert.match(sent.toString(), /^Received: by internal\.invalid;/m);
    partner.file('sent.eml', sent);
    const signed = partner.run([
      'cms',
      '-decrypt',
      '-in',
      'sent.eml',
      '-recip',
      'cert.pem',
      '-inkey',
      'key.pem',
    ]);
    partner.file('signed.eml', signed);
    partner.file('root.pem', (await exportOwnCas(gateway)).root);
    assert.match(
      String(partner.run(['cms', '-verify', '-in', 'signed.eml', '-CAfile', 'root.pem'])),
      /secret plans/,
    );

    const { rows } = await gateway.admin.query<{ rows: { id: string; usage: string[] }[] }>(
      'certificates.list',
      { search: alice, kind: 'own' },
    );
    const id = rows.find(({ usage }) => usage.includes('encrypt'))?.id;
    const { base64 } = await gateway.admin.query<{ base64: string }>('certificates.export', {
      id,
      format: 'pem',
    });
    partner.file('alice.pem', Buffer.from(base64, 'base64'));
    partner.file('reply.txt', 'Content-Type: text/plain\r\n\r\nthe answer is 42\r\n');
    const reply = partner.run(['cms', '-encrypt', '-aes256', '-in', 'reply.txt', 'alice.pem']);
    const mail = buildHeader(bob, alice) + String(reply).replace(/\r?\n/g, '\r\n');
    await sendThroughRelay('exim', ({ port }) => submit(port, { from: bob, to: [alice], mail }));
    const listReplies = (): string[] =>
      ownServer.delivered().filter((message) => message.includes(`From: ${bob}`));
    await until(
      () => listReplies().length > 0,
      WAIT_MS,
      () => gateway.output(),
    );
    assert.deepEqual(
      listReplies().map((message) => message.includes('the answer is 42')),
      [true],
    );
  });
});
