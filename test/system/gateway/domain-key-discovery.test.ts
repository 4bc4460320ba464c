/**
 * Two gateways that have never met encrypt to each other, with keys found over HTTPS and in a zone that Unbound
 * validates. The zones hold the records as the command line prints them.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import type { GatewayStatus } from '#node/admin/features/monitoring/status/status-types.ts';
import type { DiscoveryState } from '#node/admin/features/pki/discovery/discovery-service.ts';
import { formatPointerLine } from '#node/pki/discovery/locations.ts';
import { describeInOwnNetwork } from '#test/support/cluster/own-network.ts';
import { opensslPartner } from '#test/support/gateway/openssl.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type Resolver, startResolver } from '#test/support/gateway/validating-resolver.ts';
import { cli, expectSuccess, json } from '#test/support/node/admin/cli/cli-run.ts';
import { tlsServerFiles } from '#test/support/tls-server-files.ts';

const HOSTS = {
  'openpgpkey.clinic.example': '127.0.0.2',
  'openpgpkey.lab.example': '127.0.0.3',
  'openpgpkey.down.example': '127.0.0.4',
};
const ALICE = 'alice@clinic.example';

describeInOwnNetwork('domain key discovery between two gateways', import.meta.filename, HOSTS, () => {
  const resolvers: Resolver[] = [];
  let folder: string;
  let clinic: Gateway;
  let lab: Gateway;
  let messageCount = 0;

  const run = (gateway: Gateway, commandLine: string) =>
    cli('--config', gateway.settingsFile)(...commandLine.split(' '));
  const change = (gateway: Gateway, commandLine: string) =>
    expectSuccess(run(gateway, `${commandLine} --reason test`));
  const announcingZone = (zone: string) => ({ zone, signed: false, records: [formatPointerLine(zone)] });

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'sealgate-discovery-'));
    const tls = tlsServerFiles(folder, 'DNS:openpgpkey.clinic.example,DNS:openpgpkey.lab.example');
    const start = async (address: string, zones: Parameters<typeof startResolver>[0]): Promise<Gateway> => {
      const resolver = await startResolver(zones);
      resolvers.push(resolver);
      return runGateway({
        fetch: { allowPrivate: ['127.0.0.0/8'], resolver: resolver.server, tlsCaFile: tls.root },
        publish: { address, port: 443, tlsCertificate: tls.chain, tlsKey: tls.key },
      });
    };
    lab = await start('127.0.0.3', ['clinic.example', 'lab.example'].map(announcingZone));
    for (const domain of ['lab.example', 'signed.example']) await addOurDomain(lab, domain);
    await change(lab, 'discovery publish lab.example');
    const zone = (await change(lab, 'discovery publish signed.example')).split('\n');
    clinic = await start('127.0.0.2', [
      ...['clinic.example', 'lab.example', 'down.example'].map(announcingZone),
      { zone: 'signed.example', signed: true, records: zone.filter((line) => !line.includes('via=https')) },
      { zone: 'plain.example', signed: false, records: [] },
    ]);
    await addOurDomain(clinic, 'clinic.example');
    await change(clinic, 'discovery publish clinic.example');
    for (const gateway of [clinic, lab]) await change(gateway, 'discovery on');
  });
  after(async () => {
    await Promise.all([clinic?.remove(), lab?.remove(), ...resolvers.map((resolver) => resolver.stop())]);
    rmSync(folder, { recursive: true, force: true });
  });

  /** Returns the secret text. */
  async function send(gateway: Gateway, from: string, to: string): Promise<string> {
    const text = `secret number ${++messageCount}`;
    const mail = `From: ${from}\r\nTo: ${to}\r\nSubject: results\r\nMessage-ID: <${messageCount}@test>\r\n\r\n${text}\r\n`;
    await submit(gateway.insidePort, { from, to: [to], mail });
    return text;
  }

  /** Asserts that the message is encrypted in transit and readable on arrival. Returns it as it was in transit. */
  async function exchange(sender: Gateway, from: string, receiver: Gateway, to: string): Promise<string> {
    const secret = await send(sender, from, to);
    const { raw, text } = await sender.arrival(to);
    assert.match(text, /enveloped-data|pgp-encrypted/);
    assert.ok(!text.includes(secret));
    await submit(receiver.outsidePort, { from, to: [to], mail: raw });
    assert.ok((await receiver.arrival(to)).text.includes(secret));
    return text;
  }

  async function readTrace(recipient: string): Promise<string> {
    let trace = '';
    const isDecided = async (): Promise<boolean> => {
      const { rows } = await clinic.admin.query<{ rows: { spoolId: string }[] }>('mails.list', {
        search: recipient,
      });
      const found = rows.map(({ spoolId }) => clinic.admin.query('mails.get', { spoolId }));
      trace = JSON.stringify(await Promise.all(found));
      return trace.includes('key lookup');
    };
    await until(isDecided, 30_000, () => trace);
    return trace;
  }

  const readLabState = () => json<DiscoveryState>(run(lab, 'discovery list --json'));

  it('encrypts the first message in each direction, to users who have no keys', async () => {
    await exchange(clinic, ALICE, lab, 'bob@lab.example');
    await exchange(lab, 'bob@lab.example', clinic, 'carol@clinic.example');
    assert.match(await readTrace('bob@lab.example'), /domain key of lab\.example, discovered over HTTPS/);
    assert.match(
      await expectSuccess(run(lab, 'discovery check lab.example')),
      /HTTPS +the current statement/,
    );
  });

  it('finds the keys in a signed zone, without a web server', async () => {
    await exchange(clinic, ALICE, lab, 'dora@signed.example');
    assert.match(await readTrace('dora@signed.example'), /discovered through DNSSEC/);
  });

  it("publishes a document that the specification's commands verify", async () => {
    await expectSuccess(run(lab, `discovery records lab.example --out ${join(folder, 'document')}`));
    const specification = readFileSync('docs/reference/domain-key-discovery.md', 'utf8');
    const [, script = ''] = /```sh\n(.*?)```/s.exec(specification) ?? [];
    const env = { ...process.env, GNUPGHOME: folder };
    const output = execFileSync('sh', ['-e', '-c', script], { cwd: folder, env, encoding: 'utf8' });
    const [statement = ''] = readFileSync(join(folder, 'document'), 'utf8').split('\n');
    const [, smime, openPgp] = /smime=(\w+); openpgp=(\w+)/.exec(statement) ?? [];
    assert.match(output, new RegExp(`^Signature Verified Successfully\n${smime} .*\n${openPgp} `));
  });

  it('prefers a personal certificate', async () => {
    const erin = opensslPartner('erin@lab.example');
    try {
      await change(clinic, `certs import ${join(erin.folder, 'cert.pem')}`);
      const secret = await send(clinic, ALICE, 'erin@lab.example');
      const { raw } = await clinic.arrival('erin@lab.example');
      assert.ok(
        erin.run(['cms', '-decrypt', '-recip', 'cert.pem', '-inkey', 'key.pem'], raw).includes(secret),
      );
    } finally {
      erin.remove();
    }
  });

  it('follows a rollover, and then encrypts with OpenPGP if the rule says so', async () => {
    const previousIssuedAtMs = (await readLabState()).published[0]?.issuedAtMs;
    for (const technology of ['smime', 'openpgp'])
      await change(lab, `domains renew-keys lab.example --technology ${technology}`);
    await until(
      async () => (await readLabState()).published[0]?.issuedAtMs !== previousIssuedAtMs,
      30_000,
      lab.output,
    );
    await exchange(clinic, ALICE, lab, 'old-key@lab.example');
    await expectSuccess(run(clinic, 'discovery lookup lab.example'));
    await exchange(clinic, ALICE, lab, 'new-key@lab.example');
    const encrypt = (methods: string[]) => [{ actions: [{ do: 'encrypt', methods, otherwise: 'clear' }] }];
    const rules = [
      {
        name: 'OpenPGP',
        when: { recipient: ['pgp@lab.example', 'erin@lab.example'] },
        passes: encrypt(['openpgp']),
      },
      { name: 'If possible', when: { direction: 'outgoing' }, passes: encrypt(['smime', 'openpgp']) },
    ];
    const file = join(folder, 'rules.json');
    writeFileSync(file, JSON.stringify({ ruleBook: { version: 1, rules } }));
    await change(clinic, `apply ${file} --prune`);
    assert.match(await exchange(clinic, ALICE, lab, 'pgp@lab.example'), /pgp-encrypted/);
  });

  it('uses the domain key if the rule does not allow the kind of key that the recipient has', async () => {
    const secret = await send(clinic, ALICE, 'erin@lab.example');
    const isLatest = ({ text }: { text: string }): boolean => text.includes(`<${messageCount}@test>`);
    const { text } = await clinic.arrival('erin@lab.example', isLatest);
    assert.match(text, /pgp-encrypted/);
    assert.equal(text.includes(secret), false);
  });

  it('defers mail for a domain whose announced document is unavailable, but not other mail', async () => {
    await send(clinic, ALICE, 'fred@down.example');
    const secret = await send(clinic, ALICE, 'gina@plain.example');
    assert.ok((await clinic.arrival('gina@plain.example')).text.includes(secret));
    const isWaitingForLookup = async (): Promise<boolean> => {
      const { status } = await clinic.admin.query<{ status: GatewayStatus }>('status.overview');
      return status.line.waits.some(({ reason }) => reason.includes('openpgpkey.down.example'));
    };
    await until(isWaitingForLookup, 60_000, clinic.output);
    assert.ok(!clinic.delivered.some(({ recipients }) => recipients.includes('fred@down.example')));
  });

  it('keeps encrypting after a restart while the web server is down, and stops after a withdrawal', async () => {
    await Promise.all([lab.stop(), clinic.stop()]);
    await clinic.start();
    await send(clinic, ALICE, 'hans@lab.example');
    assert.match((await clinic.arrival('hans@lab.example')).text, /enveloped-data/);
    await lab.start();
    await change(lab, 'discovery withdraw lab.example');
    assert.match(await expectSuccess(run(clinic, 'discovery lookup lab.example')), /in force: withdrawn/);
    const secret = await send(clinic, ALICE, 'ines@lab.example');
    assert.ok((await clinic.arrival('ines@lab.example')).text.includes(secret));
  });
});
