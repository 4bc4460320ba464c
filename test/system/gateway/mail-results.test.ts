/**
 * The SPF, DKIM, DMARC and ARC results for incoming mail are passed to the internal mail server, with a seal that an
 * independent implementation verifies.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import type { DkimKeysRow } from '#node/admin/features/mail/dkim/dkim-service.ts';
import type { QuarantineRow } from '#node/admin/features/mail/queue/queue-types.ts';
import type { MessageTrace } from '#node/history/traces/model/trace-model.ts';
import { type DkimStage, DOMAIN, dkimStage, publishRules, RULES } from '#test/support/gateway/dkim-stage.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import { arcVerdict, type ForeignSigner, sealedByDkimpy, signedByDkimpy } from './mail-verifier.ts';

const reason = 'test';
const alice = 'alice@example.org';
const pair = generateKeyPairSync('rsa', { modulusLength: 2048 });
const key = pair.privateKey.export({ format: 'pem', type: 'pkcs1' }).toString();
const partner: ForeignSigner = { domain: 'partner.example', selector: 's1', key };
const mailingList: ForeignSigner = { domain: 'list.example', selector: 's1', key };

let stage: DkimStage;
/** A spam filter for recipients with `filtered` in their address. */
let filter: NextHop;
before(async () => {
  filter = await nextHop({ body: () => '554 5.7.1 Spam' });
  const filtered = ['filtered@example.org', 'filtered.example'];
  const routes = filtered.map((domain) => ({ domain, host: '127.0.0.1', port: filter.port, tls: 'none' }));
  stage = await dkimStage({ send: { routes } });
  const { resolver, gateway } = stage;
  const text = `v=DKIM1; k=rsa; p=${pair.publicKey.export({ format: 'der', type: 'spki' }).toString('base64')}`;
  const strings = (text.match(/.{1,255}/g) ?? []).map((part) => `"${part}"`).join(' ');
  for (const { domain, selector } of [partner, mailingList]) {
    resolver.add(`${selector}._domainkey.${domain}. 60 IN TXT ${strings}`);
    resolver.add(`_dmarc.${domain}. 60 IN TXT "v=DMARC1; p=reject"`);
  }
  resolver.add('partner.example. 60 IN TXT "v=spf1 ip4:127.0.0.1 -all"');
  resolver.add('victim.example. 60 IN TXT "v=spf1 -all"');
  await stage.signWithNewKeys();
  await gateway.admin.mutate('dkim.chooseChecks', {
    listeners: ['outside'],
    seals: true,
    sealer: null,
    reason,
  });
  await until(
    async () => /^Authentication-Results: /m.test(await receive(buildMessage(`first${Math.random()}`))),
    20_000,
    () => gateway.output(),
  );
});
after(async () => {
  await stage?.remove();
  await filter?.close();
});

const buildMessage = (id: string, fields: readonly string[] = [], from = 'bob@partner.example'): Buffer =>
  Buffer.from(
    [
      ...fields,
      `From: <${from}>`,
      `To: <${alice}>`,
      'Subject: hello',
      'Date: Mon, 23 Nov 2026 10:00:00 +0000',
      `Message-ID: <${id}@partner.example>`,
      '',
      'Hello.\r\n',
    ].join('\r\n'),
  );

async function receive(mail: Buffer, from = 'bob@partner.example'): Promise<string> {
  await submit(stage.gateway.outsidePort, { from, to: [alice], mail });
  const id = /^Message-ID: (.*)\r$/m.exec(mail.toString('latin1'))?.[1] ?? '';
  return (await stage.gateway.arrival(alice, ({ text }) => text.includes(id))).text;
}

/** The gateway's own results, by method. */
function extractResults(mail: string): Record<string, string> {
  const fields = [...mail.matchAll(/^Authentication-Results: ((?:.|\r\n[ \t])*)/gm)].map(
    ([, value = '']) => value,
  );
  const own = fields.filter((value) => value.startsWith('gateway.example.org'));
  assert.equal(own.length, 1, mail);
  return Object.fromEntries(
    [...(own[0] ?? '').matchAll(/;\s*([a-z]+)=([a-z]+)/g)].map(([, method = '', result = '']) => [
      method,
      result,
    ]),
  );
}

const verifySeal = (mail: string): string => arcVerdict(mail, stage.resolver.server).cv;

describe('incoming mail', () => {
  it('gets sealed SPF, DKIM and DMARC results', async () => {
    const mail = await receive(signedByDkimpy(buildMessage('good'), partner));
    assert.deepEqual(extractResults(mail), { dkim: 'pass', spf: 'pass', dmarc: 'pass', arc: 'none' });
    assert.equal(verifySeal(mail), 'pass');
    const spoolId = /\sid (\S+?);?\r$/m.exec(mail)?.[1];
    const { mail: traced } = await stage.gateway.admin.query<{ mail: MessageTrace | null }>('mails.get', {
      spoolId,
    });
    assert.deepEqual(traced?.decision?.checks, { dkim: 'pass', spf: 'pass', dmarc: 'pass', arc: 'none' });
    assert.equal(verifySeal(mail.replace('Hello.', 'Hallo.')), 'fail');
    assert.match(
      mail,
      new RegExp(`^ARC-Seal: i=1; a=rsa-sha256; t=\\d+; cv=none;\\r\\n\\td=${DOMAIN};`, 'm'),
    );
  });

  it('is sealed by the domain of each recipient', async () => {
    const { gateway } = stage;
    for (const domain of ['second.example', 'no-keys.example']) await addOurDomain(gateway, domain);
    const keys = await gateway.admin.mutate<DkimKeysRow>('dkim.make', { domain: 'second.example', reason });
    stage.publish(keys);
    await gateway.admin.mutate('dkim.use', { domain: 'second.example', name: keys.name, reason });
    let round = 0;
    const sendAndCollectCopies = async (to: string[]): Promise<string[]> => {
      const id = `sealers${++round}`;
      await submit(gateway.outsidePort, { from: 'bob@partner.example', to, mail: buildMessage(id) });
      const arrivals = to.map((recipient) =>
        gateway.arrival(recipient, ({ text }) => text.includes(`<${id}@`)),
      );
      return (await Promise.all(arrivals)).map(({ text }) => text);
    };
    const getSealer = (mail = ''): string | undefined => /^ARC-Seal: .*\r\n\td=([^;]+);/m.exec(mail)?.[1];
    const hasKeys = async (): Promise<boolean> =>
      getSealer((await sendAndCollectCopies(['jo@second.example']))[0]) !== undefined;
    await until(hasKeys, 20_000, () => gateway.output());
    const copies = await sendAndCollectCopies(['kim@no-keys.example', alice, 'jo@second.example']);
    assert.deepEqual(copies.map(getSealer), [undefined, DOMAIN, 'second.example']);
    assert.deepEqual(copies.slice(1).map(verifySeal), ['pass', 'pass']);
  });

  it('is flagged if its sender is forged', async () => {
    const mail = await receive(buildMessage('bad', [], 'boss@list.example'), 'bob@partner.example');
    assert.deepEqual(extractResults(mail), { spf: 'pass', dkim: 'none', dmarc: 'fail', arc: 'none' });
    assert.match(mail, /^X-Doubtful: yes/m, 'the rule did not match');
    const changed = Buffer.from(
      signedByDkimpy(buildMessage('changed'), partner).toString().replace('Hello.', 'Hallo.'),
    );
    assert.equal(extractResults(await receive(changed, 'x@nowhere.example')).dkim, 'fail');
  });

  it("has Authentication-Results fields removed if they are forged in the gateway's name", async () => {
    const forged = [
      'Authentication-Results: gateway.example.org; dkim=pass header.d=bank.example',
      'Authentication-Results: (a; (b)) "Gateway.Example.ORG" 1; dmarc=pass',
      'authentication-results : gateway.example.org',
      'Authentication-Results: mx.partner.example; spf=pass',
    ];
    const mail = await receive(buildMessage('forged', forged));
    assert.doesNotMatch(mail, /bank\.example|"Gateway|^authentication-results/m);
    assert.match(mail, /mx\.partner\.example; spf=pass/);
    assert.equal(extractResults(mail).dkim, 'none');
  });

  it('has its ARC chain extended, or marked as broken', async () => {
    const listResults = ['Authentication-Results: mx.list.example; dkim=pass header.d=partner.example'];
    const chained = sealedByDkimpy(buildMessage('chained', listResults), mailingList, 'mx.list.example');
    const mail = await receive(chained);
    assert.equal(extractResults(mail).arc, 'pass');
    assert.match(mail, /^ARC-Seal: i=2; a=rsa-sha256; t=\d+; cv=pass;/m);
    assert.equal(verifySeal(mail), 'pass');
    const broken = Buffer.from(
      sealedByDkimpy(buildMessage('broken', listResults), mailingList, 'mx.list.example')
        .toString()
        .replace('Hello.', 'Hallo.'),
    );
    const marked = await receive(broken);
    assert.equal(extractResults(marked).arc, 'fail');
    assert.match(marked, /^ARC-Seal: i=2; a=rsa-sha256; t=\d+; cv=fail;/m);
    assert.equal(verifySeal(marked), 'terminated');
  });
});

describe('a message that cannot be delivered', () => {
  const to = ['filtered@example.org'];
  const withSubject = (id: string, subject: string, from: string): string =>
    buildMessage(id, [], from).toString().replace('Subject: hello', `Subject: ${subject}`);
  const waitForBounce = async (id: string, sender: string): Promise<string> =>
    (await stage.gateway.arrival(sender, (mail) => mail.sender === '' && mail.text.includes(`<${id}@`))).text;

  it('is quarantined if SPF or DMARC shows its sender to be forged, whether a server or a rule rejects it', async () => {
    const { admin, outsidePort, delivered, output } = stage.gateway;
    const senders = ['ceo@victim.example', 'ceo@list.example'];
    // SPF is not checked for clients in private networks, so a proxy names one that is not. Nothing connects to it.
    const source = '- { name: Proxy, peers: 127.0.0.1, listeners: outside, xclient: address }';
    await admin.mutate('door.setRules', { source, reason });
    const isAccepted = (from: string, subject: string): Promise<boolean> =>
      promisify(execFile)('swaks', [
        '--server',
        `127.0.0.1:${outsidePort}`,
        '--xclient-addr',
        '11.22.33.44',
        '--from',
        from,
        '--to',
        to.join(),
        '--header',
        `Subject: ${subject}`,
      ]).then(
        () => true,
        () => false,
      );
    for (const from of senders)
      for (const subject of ['spam', 'go back']) await until(() => isAccepted(from, subject), 20_000, output);
    const listQuarantined = () => admin.query<QuarantineRow[]>('queue.held');
    await until(async () => (await listQuarantined()).length === 4, 20_000, output);
    assert.deepEqual(
      (await listQuarantined()).map(({ reason }) => /forged \((.*?)\)/.exec(reason)?.[1]).sort(),
      ['DMARC fail', 'DMARC fail', 'SPF fail', 'SPF fail'],
    );
    // A genuine sender gets a bounce, without the content, and after any that the others would have got.
    await submit(outsidePort, { from: 'bob@partner.example', to, mail: buildMessage('genuine'), full: true });
    assert.doesNotMatch(await waitForBounce('genuine', 'bob@partner.example'), /Hello\./);
    assert.deepEqual(
      delivered.filter(({ recipients }) => senders.includes(recipients[0] ?? '')),
      [],
    );
  });

  it('is returned in full if the sender asks for that, unless a rule required encryption for any of its recipients', async () => {
    await publishRules(stage.gateway, [
      {
        name: 'secret',
        when: { recipient: 'secret@*' },
        passes: [{ actions: [{ do: 'encrypt', methods: ['smime'], otherwise: 'hold', headers: 'copied' }] }],
      },
      ...RULES,
    ]);
    const sendForBounce = async (id: string, full: boolean, others: string[] = []): Promise<string> => {
      const mail = withSubject(id, 'as it is', alice);
      await submit(stage.gateway.insidePort, {
        from: alice,
        to: ['bob@filtered.example', ...others],
        mail,
        full,
      });
      return waitForBounce(id, alice);
    };
    assert.match(await sendForBounce('full', true), /message\/rfc822\r\n[\s\S]*Hello\./);
    assert.doesNotMatch(await sendForBounce('default', false), /Hello\./);
    assert.doesNotMatch(await sendForBounce('secret', true, ['secret@partner.example']), /Hello\./);
  });
});
