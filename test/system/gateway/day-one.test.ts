/**
 * Two organisations install Sealgate on machines of their own, answer the setup wizard and exchange mail. Nobody
 * imports, exports or trusts a key. The test carries each message between them, so that it sees what the Internet sees.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { formatPointerLine } from '#node/pki/discovery/locations.ts';
import { describeInOwnNetwork } from '#test/support/cluster/own-network.ts';
import { type SubnetGateway, subnetGateway } from '#test/support/cluster/subnet-gateway.ts';
import { type CapturedMail, mailCatcher } from '#test/support/gateway/mail-catcher.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type Resolver, startResolver } from '#test/support/gateway/validating-resolver.ts';
import { SWISSSIGN, swisssignServer } from '#test/support/node/pki/ca/swisssign-server.ts';
import type { VendorServer } from '#test/support/node/pki/ca/vendor-server.ts';
import { ccadbReport } from '#test/support/node/pki/root-lists.ts';
import { subnet } from '#test/support/subnet.ts';
import { tlsServerFiles } from '#test/support/tls-server-files.ts';

/** This process: both mail servers, the Internet, DNS and the CA. */
const TEST_HOST = '192.0.2.25';
const HOSTS = { 'openpgpkey.clinic.example': '192.0.2.11', 'openpgpkey.lab.example': '192.0.2.12' };
const DOMAINS = ['clinic.example', 'lab.example'] as const;
const REASON = ['--reason', 'day one'];
const WAIT_MS = 120_000;
const PROTECTED = { isEncrypted: true, isValid: true, subject: 'Results' };

const getDomain = (address: string) => address.split('@')[1] as (typeof DOMAINS)[number];
const getHost = (address: string): string => HOSTS[`openpgpkey.${getDomain(address)}`];

describeInOwnNetwork('two new installations', import.meta.filename, HOSTS, () => {
  const gateways: SubnetGateway[] = [];
  let folder: string;
  let ca: VendorServer;
  let resolver: Resolver;
  let internet: Awaited<ReturnType<typeof mailCatcher>>;
  let mailboxes: typeof internet;
  let serial = 0;

  function writeFile(name: string, content: string): string {
    writeFileSync(join(folder, name), content);
    return join(folder, name);
  }
  const onBothGateways = (run: (gateway: SubnetGateway, domain: string) => Promise<unknown>) =>
    Promise.all(DOMAINS.map((domain, index) => run(gateways[index]!, domain)));

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'sealgate-day-one-'));
    const network = subnet();
    network.attach(`${TEST_HOST}/24`);
    const zones = DOMAINS.map((zone) => ({ zone, signed: false, records: [formatPointerLine(zone)] }));
    [ca, resolver, mailboxes, internet] = await Promise.all([
      swisssignServer(TEST_HOST),
      startResolver(zones, TEST_HOST),
      mailCatcher(TEST_HOST, 25),
      mailCatcher(TEST_HOST, 587),
    ]);
    const tls = tlsServerFiles(folder, DOMAINS.map((domain) => `DNS:openpgpkey.${domain}`).join());
    for (const domain of DOMAINS) {
      const machine = network.add(`${HOSTS[`openpgpkey.${domain}`]}/24`);
      gateways.push(
        subnetGateway(machine, join(folder, domain), {
          hostname: `gateway.${domain}`,
          tryOut: true,
          fetch: { allowPrivate: ['192.0.2.0/24'], resolver: resolver.server, tlsCaFile: tls.root },
          publish: {
            address: '0.0.0.0',
            port: 443,
            httpPort: 80,
            tlsCertificate: tls.chain,
            tlsKey: tls.key,
          },
        }),
      );
    }
    const roots = writeFile('roots.csv', ccadbReport({ certificate: ca.authority.root }));
    await onBothGateways(async (gateway, domain) => {
      await gateway.powerOn();
      const answers = {
        domains: [domain],
        mailServer: { kind: 'postfix', host: TEST_HOST, port: 25, tls: 'none', peers: [TEST_HOST] },
        listen: { address: '0.0.0.0', insidePort: 2525, outsidePort: 25 },
        nextHop: { kind: 'relay', host: TEST_HOST, port: 587, tls: 'none' },
        rules: { book: 'where-possible' },
        authority: {
          kind: 'own',
          organization: domain,
          country: 'NL',
          crlUrl: `http://openpgpkey.${domain}/crl/internal.crl`,
        },
      };
      await gateway.sealgate('setup', 'load', gateway.file('answers.yaml', answers));
      await gateway.sealgate('setup', 'apply', '--leave-demo', ...REASON);
      // The stand-in CA takes the place of those on Mozilla's list.
      await gateway.sealgate('roots', 'update', roots, '--force', ...REASON);
    });
  });
  after(async () => {
    await Promise.all([...gateways.map((gateway) => gateway.powerOff()), ca?.close(), resolver?.stop()]);
    rmSync(folder, { recursive: true, force: true });
  });

  async function waitForArrival({ mails }: typeof internet, id: string): Promise<CapturedMail> {
    const find = () => mails.find(({ text }) => text.includes(id));
    await until(
      () => find() !== undefined,
      WAIT_MS,
      () => gateways.map((gateway) => gateway.output()).join('\n'),
    );
    return find()!;
  }

  /** Sends a message, asserts that the recipient can read it, and returns what happened to it. */
  async function send(from: string, to: string) {
    const id = `<${++serial}@day-one.example>`;
    const secret = `The result is ${serial}.`;
    const mail = `From: ${from}\r\nTo: ${to}\r\nSubject: Results\r\nMessage-ID: ${id}\r\n\r\n${secret}\r\n`;
    await submit(2525, { host: getHost(from), from, to: [to], mail });
    const inTransit = await waitForArrival(internet, id);
    await submit(25, { host: getHost(to), from, to: [to], mail: inTransit.raw });
    const { text } = await waitForArrival(mailboxes, id);
    assert.ok(text.includes(secret), text);
    const isEncrypted = /enveloped-data/i.test(inTransit.text) && !inTransit.text.includes(secret);
    const isValid = /^X-Sealgate-Status:(?:.|\r\n\s)*\bstatus=(decrypted-)?verified;/m.test(text);
    return { isEncrypted, isValid, subject: /^Subject: (.*)/m.exec(text)?.[1] };
  }

  it('without further setup, send mail unencrypted and without a signature that the recipient would be warned about', async () => {
    assert.deepEqual(await send('early@clinic.example', 'desk@lab.example'), {
      isEncrypted: false,
      isValid: false,
      subject: 'Results',
    });
  });

  it('with a public CA, verify the first message and encrypt the reply', async () => {
    const account = ['--user', SWISSSIGN.user, '--password-file', writeFile('key', SWISSSIGN.apiKey)];
    const options = ['--product', SWISSSIGN.silver, '--ca-file', writeFile('tls.pem', ca.trust), ...REASON];
    await onBothGateways((gateway, domain) =>
      gateway.sealgate(
        'ca',
        'connect',
        domain,
        ca.url,
        '--protocol',
        'swisssign',
        '--while-pending',
        'wait',
        ...account,
        ...options,
      ),
    );
    const anna = 'anna@clinic.example';
    const ben = 'ben@lab.example';
    assert.deepEqual(await send(anna, ben), { ...PROTECTED, isEncrypted: false });
    assert.deepEqual(await send(ben, anna), PROTECTED);
    assert.deepEqual(await send(anna, ben), PROTECTED);
    assert.deepEqual(await send(anna, 'desk@lab.example'), { ...PROTECTED, isEncrypted: false });
    assert.deepEqual(ca.orders.map(({ address }) => address).sort(), [anna, ben]);
  });

  it('with key discovery, encrypt the first message to users who have never written', async () => {
    await onBothGateways(async (gateway, domain) => {
      await gateway.sealgate('discovery', 'publish', domain, ...REASON);
      await gateway.sealgate('discovery', 'on', ...REASON);
    });
    for (const [from, to] of [
      ['anna@clinic.example', 'new@lab.example'],
      ['ben@lab.example', 'new@clinic.example'],
    ] as const)
      assert.deepEqual(await send(from, to), PROTECTED);
  });
});
