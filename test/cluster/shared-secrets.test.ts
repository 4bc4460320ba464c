/**
 * A gateway that joins delivers through a smart host whose passwords and CA only the first gateway was given.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { after, before, it } from 'node:test';
import { rootCertificates } from 'node:tls';
import { SMTPServer } from 'smtp-server';
import { parse, stringify } from 'yaml';
import { walkFiles } from '#node/admin/backup/data-files.ts';
import type { SettingsComparison } from '#node/admin/features/system/settings/settings-types.ts';
import { storedPasswordFile } from '#node/platform/config/route-passwords.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import { freePort } from '#test/support/free-port.ts';
import { publishRules } from '#test/support/gateway/dkim-stage.ts';
import { assertFilesClassified } from '#test/support/gateway/file-fates.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import {
  APPLICATION,
  MAILBOX,
  type OAuthProvider,
  startOAuthProvider,
} from '#test/support/node/mail/send/oauth-provider.ts';
import { testCa } from '#test/support/node/mail/send/test-ca.ts';
import { tlsServerFiles } from '#test/support/tls-server-files.ts';

const WAIT_MS = 120_000;
const folder = mkdtempSync(join(tmpdir(), 'sealgate-'));
/** Passwords by user name. Each user is the login of the route for `<user>.example`. */
const passwords: Record<string, string> = {
  stored: 'stored by an earlier version',
  file: 'named in sealgate.yaml',
  before: 'entered before its route',
  after: 'entered after its route',
};
const delivered: string[] = [];
const providerCa = testCa();
let provider: OAuthProvider;
let relay: SMTPServer;
let port: number;
let cluster: ScratchCluster;
let first: Gateway;
let second: Gateway;

const route = (user: string) =>
  ({ domain: `${user}.example`, host: '127.0.0.1', port, tls: 'verified', user }) as const;

function writePasswordFile(user: string): string {
  writeFileSync(join(folder, user), `${passwords[user]}\n`);
  return join(folder, user);
}

const setPassword = (user: string, ...args: string[]) =>
  cli(first.settingsFile, 'routes', 'set-password', ...args, '--password-file', writePasswordFile(user));

async function waitUntilSettingsMatch(): Promise<void> {
  let last: SettingsComparison | null = null;
  await until(
    async () => {
      last = await first.admin.query<SettingsComparison>('settings.compare');
      return last.differences.length === 0 && last.gateways.every(({ state }) => state === 'applied');
    },
    WAIT_MS,
    () => `${JSON.stringify(last)}\n${cluster.output()}`,
  );
}

async function deliver(gateway: Gateway, users: readonly string[]): Promise<void> {
  delivered.length = 0;
  const mail = 'From: ann@acme.example\r\nSubject: test\r\n\r\nHello\r\n';
  await submit(gateway.insidePort, {
    from: 'ann@acme.example',
    to: users.map((user) => `bob@${user}.example`),
    mail,
  });
  await until(
    () => users.every((user) => delivered.includes(user)),
    WAIT_MS,
    () => `${delivered}\n${cluster.output()}`,
  );
}

before(async () => {
  const tls = tlsServerFiles(folder);
  provider = await startOAuthProvider(providerCa);
  relay = new SMTPServer({
    authMethods: ['PLAIN', 'XOAUTH2'],
    key: readFileSync(tls.key),
    cert: readFileSync(tls.chain),
    closeTimeout: 1,
    onAuth({ username = '', password, accessToken = '' }, _, done) {
      if (provider.state.activeTokens.get(accessToken) === username) done(null, { user: 'oauth' });
      else if (password !== undefined && password === passwords[username]) done(null, { user: username });
      else done(new Error('wrong password'));
    },
    onData(stream, { user }, done) {
      stream.resume().on('end', () => {
        delivered.push(String(user));
        done();
      });
    },
  });
  relay.on('error', () => {}); // A gateway that stops resets its connections.
  port = await freePort();
  await once(relay.listen(port, '127.0.0.1'), 'listening');
  // A bundle that needs several entries in the vault.
  const tlsCaFile = join(folder, 'bundle.pem');
  writeFileSync(tlsCaFile, [...rootCertificates, readFileSync(tls.root, 'utf8')].join('\n'));
  const routes = [route('stored'), { ...route('file'), passwordFile: writePasswordFile('file') }];
  const fetch = { tlsCaFile: providerCa.caFile, allowPrivate: ['127.0.0.1/32'] };
  cluster = await ScratchCluster.start({ settings: { send: { routes, tlsCaFile }, fetch } });
  first = cluster.first;
  writeDurable(storedPasswordFile(first.layout.root, route('stored')), passwords.stored!);
  await addDomain(first, 'acme.example');
  await publishRules(first, [
    { name: 'all', when: { always: true }, passes: [{ actions: [{ do: 'nothing' }] }] },
  ]);
  await deliver(first, ['stored', 'file']);
  await succeeds(cli(first.settingsFile, 'cluster', 'init'));
  await cluster.waitForStatus(first, ({ mode, writable }) => mode === 'voter' && writable);
});
after(async () => {
  await cluster?.remove();
  relay?.close();
  provider?.close();
  providerCa.remove();
  rmSync(folder, { recursive: true });
});

it('accepts a shared route and its password in either order, and names the one that is missing', async () => {
  assert.match((await setPassword('before', 'before.example')).error, /add it first .* or give its --host/);
  await succeeds(
    setPassword(
      'before',
      '--host',
      '127.0.0.1',
      '--port',
      `${port}`,
      '--tls',
      'verified',
      '--user',
      'before',
    ),
  );
  const routes = JSON.stringify(Object.keys(passwords).map(route));
  const { out } = await succeeds(cli(first.settingsFile, 'config', 'set', 'send.routes', routes));
  const missing = [`send.routes password (after, 127.0.0.1:${port}) is missing on gw-1`];
  assert.deepEqual(out.match(/send\.routes password .* is missing on gw-1/g), missing);
  const comparison = await cli(first.settingsFile, 'config', 'compare');
  assert.equal(comparison.code, 1);
  assert.deepEqual(comparison.out.match(/.* is missing on .*/g), missing);
  assert.match(comparison.out, /routes set-password DOMAIN/);
  assert.doesNotMatch(comparison.out, /config share/);
  assert.match((await cli(first.settingsFile, 'status')).out, /no password for the route \(after at/);
  assert.match((await setPassword('after', 'after.example', '--port', '25')).error, /either DOMAIN, or/);
  await succeeds(setPassword('after', 'after.example'));
  await waitUntilSettingsMatch();
});

it('gives a new gateway all passwords and the CA', async () => {
  second = await cluster.join('auto', first, {}, (data) => {
    const file = join(data, '..', 'sealgate.yaml');
    writeFileSync(file, stringify({ ...parse(readFileSync(file, 'utf8')), send: undefined }));
  });
  await cluster.waitUntilHealthy(first);
  await waitUntilSettingsMatch();
  await deliver(second, Object.keys(passwords));
  assert.doesNotMatch((await cli(second.settingsFile, 'status')).out, /no password/);
  const readAudit = async () => (await cli(first.settingsFile, 'audit', '--actor', 'host/gw-2')).out;
  await until(
    async () => (await readAudit()).includes('received from gw-1'),
    WAIT_MS,
    () => cluster.output(),
  );
});

it('gives a gateway the password that was changed while it was down', async () => {
  await second.stop();
  passwords.after = 'changed while one was down';
  assert.match((await setPassword('after', 'after.example')).out, /stored, but not yet on gw-2/);
  await second.start();
  await cluster.waitUntilHealthy(first);
  await waitUntilSettingsMatch();
  await deliver(second, ['after']);
});

it('shares an OAuth route and its secret, so that a gateway gets a token without a majority', async () => {
  const oauth = { provider: 'entra', ...APPLICATION, signInUrl: provider.signInUrl };
  const routes = JSON.stringify([{ ...route('oauth'), user: MAILBOX, oauth }]);
  await succeeds(cli(first.settingsFile, 'config', 'set', 'send.routes', routes));
  passwords.oauth = provider.state.clientSecret;
  await succeeds(setPassword('oauth', 'oauth.example'));
  await waitUntilSettingsMatch();
  await first.stop();
  await deliver(second, ['oauth']);
});

it('keeps the passwords readable only in the folder that `send` reads, and has no unclassified file', async () => {
  for (const gateway of [second, first]) await gateway.stop();
  for (const { layout } of [first, second]) {
    const folders = [...walkFiles(layout.root)]
      .filter((path) => Object.values(passwords).some((password) => readFileSync(path).includes(password)))
      .map((path) => relative(layout.root, join(path, '..')));
    assert.deepEqual([...new Set(folders)], ['route-passwords']);
    assertFilesClassified(layout);
  }
});
