/** Passwords and CA files that gateways share through the vault. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { existsSync, mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, it } from 'node:test';
import { rootCertificates } from 'node:tls';
import {
  buildSettingsReport,
  findDifferences,
} from '#node/admin/features/system/settings/compare-gateways.ts';
import { openPendingEdits } from '#node/admin/features/system/settings/file-edits-state.ts';
import { createSecretSharing } from '#node/admin/features/system/settings/share-secrets.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { loadSettings } from '#node/platform/config/load-settings.ts';
import { storedPasswordFile, withStoredPasswords } from '#node/platform/config/route-passwords.ts';
import { storedScannerPasswordFile } from '#node/platform/config/stored-secrets.ts';
import { proxyCredentials } from '#node/platform/fetch/forward-proxy.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { followSharedSecrets } from '#node/platform/levels/shared-secrets.ts';

const root = mkdtempSync(join(tmpdir(), 'sealgate-'));
after(() => rmSync(root, { recursive: true }));

const RELAY = 'domain: "*", host: relay.example, port: 587, tls: verified, user: gw';
const ROUTE = `send: { routes: [{ ${RELAY} }] }`;
const CA_FILE = 'send: { tlsCaFile: ca.pem }';
const CA = `${rootCertificates[0]}\n`;

function createCluster(clusterId = 'first') {
  const entries = new Map<string, Uint8Array>();
  const errors: unknown[] = [];
  const state = { hasMajority: true, writes: 0 };
  async function write(name: string, value: Uint8Array): Promise<void> {
    if (!state.hasMajority) throw Object.assign(new Error('no majority'), { code: 'no-quorum' });
    assert.ok(value.length <= 64 * 1024);
    state.writes++;
    entries.set(name, value);
  }
  const vault = {
    names: async () => [...entries.keys()],
    get: async (name: string) => entries.get(name) ?? null,
    put: write,
    replace: (name: string, _: Uint8Array, to: Uint8Array) => write(name, to).then(() => true),
    delete: async (name: string) => entries.delete(name),
  };
  const keys = {
    async sealToken({ data }: { data: Buffer }) {
      assert.ok(data.length <= 20_000);
      return data.toString('base64url');
    },
    openToken: async ({ token }: { token: string }) => Buffer.from(token, 'base64url'),
  };
  /** Starts a gateway. With the folder of an earlier one, restarts that with other settings. */
  function start(text: string, files: Record<string, string> = {}, folder = mkdtempSync(join(root, 'gw-'))) {
    const layout = dataLayout(join(folder, 'data'));
    writeDurable(layout.clusterFile, '');
    for (const [name, content] of Object.entries({ ...files, 'sealgate.yaml': text }))
      writeFileSync(join(folder, name), content);
    const settings = loadSettings(join(folder, 'sealgate.yaml'), undefined);
    const ledger = { vault, identity: async () => ({ clusterId }) };
    const log = { error: (facts: unknown) => errors.push(facts) };
    const poll = createSecretSharing({ settings, layout, ledger, keys, log } as never);
    const storedFile = () => storedPasswordFile(settings.data, settings.send.routes[0]!);
    return {
      folder,
      layout,
      settings,
      poll,
      enterPassword(password: string, atSeconds?: number) {
        writeDurable(storedFile(), password);
        if (atSeconds) utimesSync(storedFile(), atSeconds, atSeconds);
      },
      password: () => readIfExists(withStoredPasswords(settings)[0]!.passwordFile!),
      readCas: () => readIfExists(layout.sendCas),
    };
  }
  return { entries, errors, state, start };
}

type Gateway = ReturnType<ReturnType<typeof createCluster>['start']>;

const readIfExists = (path: string): string | null => (existsSync(path) ? readFileSync(path, 'utf8') : null);

async function settle(...gateways: Gateway[]): Promise<void> {
  for (let round = 0; round < 3; round++) for (const gateway of gateways) await gateway.poll();
}

function listDifferences(...gateways: Gateway[]) {
  const reports = gateways.map(({ settings }, i) => {
    const report = buildSettingsReport(settings, [], { revision: 0, state: 'applied', problem: '' });
    return { name: `gw-${i + 1}`, site: '', isDown: false, report };
  });
  return findDifferences(reports, 0).map(({ name, missingOn }) => ({ name, missingOn }));
}

it('shares the newer of two passwords that an earlier version stored, whichever gateway polls first', async () => {
  for (const isNewerFirst of [true, false]) {
    const { start, state } = createCluster();
    const outdated = start(ROUTE);
    const current = start(ROUTE);
    const replacement = start(ROUTE);
    outdated.enterPassword('old', 1000);
    current.enterPassword('new', 2000);
    assert.deepEqual(listDifferences(current, replacement), [
      { name: 'send.routes password (gw, relay.example:587)', missingOn: ['gw-2'] },
    ]);
    assert.equal(listDifferences(current, outdated).length, 1);
    const gateways = [...(isNewerFirst ? [current, outdated] : [outdated, current]), replacement];
    await settle(...gateways);
    assert.deepEqual(
      gateways.map(({ password }) => password()),
      ['new', 'new', 'new'],
    );
    assert.deepEqual(listDifferences(...gateways), []);
    const { writes } = state;
    await settle(...gateways);
    assert.equal(state.writes, writes);
  }
});

it('keeps a password that is entered without a majority, and shares it afterwards', async () => {
  const { start, state, errors } = createCluster();
  const one = start(ROUTE);
  const two = start(ROUTE);
  one.enterPassword('old');
  await settle(one, two);
  state.hasMajority = false;
  two.enterPassword('new');
  await settle(one, two);
  assert.equal(one.password(), 'old');
  assert.equal(two.password(), 'new');
  assert.deepEqual(errors, []);
  state.hasMajority = true;
  await settle(one, start(ROUTE, {}, two.folder));
  assert.equal(one.password(), 'new');
});

it('does not let a restored copy of an outdated password win', async () => {
  const { start } = createCluster();
  const one = start(ROUTE);
  const two = start(ROUTE);
  one.enterPassword('old', 1000);
  await settle(one, two);
  one.enterPassword('new');
  await settle(one);
  two.enterPassword('old', Date.now() / 1000 + 3600);
  await settle(start(ROUTE, {}, two.folder), one);
  assert.equal(one.password(), 'new');
  assert.equal(two.password(), 'new');
});

it('orders passwords by the time at which they were entered, also if the gateway failed before it could share it', async () => {
  const { start } = createCluster();
  const one = start(ROUTE);
  const two = start(ROUTE);
  one.enterPassword('first', 1000);
  await settle(one, two);
  two.enterPassword('second', 2000);
  one.enterPassword('third', 3000);
  await settle(one);
  await settle(start(ROUTE, {}, two.folder), one);
  assert.equal(one.password(), 'third');
  assert.equal(two.password(), 'third');
  two.enterPassword('entered with a slow clock', 500);
  await settle(start(ROUTE, {}, two.folder), one);
  assert.equal(one.password(), 'entered with a slow clock');
});

it("keeps the cluster's password and CAs when a gateway joins with other files", async () => {
  const { start } = createCluster();
  const text = `send: { tlsCaFile: ca.pem, routes: [{ ${RELAY}, passwordFile: secret }] }`;
  const member = start(ROUTE);
  member.enterPassword('current', 1000);
  await settle(member, start(CA_FILE, { 'ca.pem': CA }));
  const joiner = start(text, { secret: 'outdated', 'ca.pem': rootCertificates[1]! });
  await settle(joiner, member);
  assert.equal(member.password(), 'current');
  assert.equal(member.readCas(), CA);
  assert.equal(listDifferences(member, joiner).length, 2);
  writeFileSync(join(joiner.folder, 'secret'), 'changed');
  await settle(joiner, member);
  assert.equal(member.password(), 'changed');
});

it('shares a large bundle of CAs, and leaves none of it in the vault when it is replaced', async () => {
  const { start, entries, errors } = createCluster();
  const bundle = `${rootCertificates.join('\n')}\n`;
  const one = start(CA_FILE, { 'ca.pem': bundle });
  const two = start('');
  await settle(one, two);
  assert.deepEqual(errors, []);
  assert.equal(two.readCas(), bundle);
  writeFileSync(join(one.folder, 'ca.pem'), CA);
  await settle(one, two);
  assert.equal(two.readCas(), CA);
  assert.equal(entries.size, 1);
});

it('undoes an edit of the received CAs instead of sharing it', async () => {
  const { start } = createCluster();
  const gateways = [start(CA_FILE, { 'ca.pem': CA }), start(''), start('')];
  await settle(...gateways);
  writeFileSync(gateways[1]!.layout.sendCas, rootCertificates[1]!);
  await settle(...gateways);
  assert.equal(gateways[1]!.readCas(), CA);
  assert.equal(gateways[2]!.readCas(), CA);
});

it('records what it receives and from whom, without the password', async () => {
  const { start } = createCluster();
  const one = start(`node: one\nsend: { tlsCaFile: ca.pem, routes: [{ ${RELAY} }] }`, { 'ca.pem': CA });
  const two = start(ROUTE);
  one.enterPassword('sesame');
  await settle(one, two);
  await settle(start('node: one', {}, one.folder), two);
  const pending = openPendingEdits(two.layout).list();
  const { fingerprint256 } = new X509Certificate(CA);
  assert.deepEqual(new Set(pending.map(({ reason }) => reason)), new Set(['received from one']));
  assert.deepEqual(
    pending
      .flatMap(({ entries }) => entries)
      .map(({ name, before, after }) => ({
        name,
        hadCa: before.includes(fingerprint256),
        hasCa: after.includes(fingerprint256),
      })),
    [
      { name: 'send.routes password (gw, relay.example:587)', hadCa: false, hasCa: false },
      { name: 'send.tlsCaFile', hadCa: false, hasCa: true },
      { name: 'send.tlsCaFile', hadCa: true, hasCa: false },
    ],
  );
  assert.doesNotMatch(JSON.stringify(pending), /sesame/);
});

it('shares a password file only for the same server, and follows its changes', async () => {
  const { start } = createCluster();
  const withFile = `send: { routes: [{ ${RELAY}, passwordFile: secret }] }`;
  const gateways = [start(withFile, { secret: 'first' }), start(ROUTE), start(withFile)];
  const others = [ROUTE.replace('relay', 'other'), ROUTE.replace('verified', 'none')].map((text) =>
    start(text),
  );
  await settle(...gateways, ...others);
  assert.deepEqual(
    [...gateways, ...others].map(({ password }) => password()),
    ['first', 'first', 'first', null, null],
  );
  assert.deepEqual(listDifferences(...gateways), []);
  assert.ok(!existsSync(gateways[0]!.layout.routePasswords), 'a gateway needs no copy of its own file');
  writeFileSync(join(gateways[0]!.folder, 'secret'), 'second');
  await settle(...gateways);
  assert.equal(gateways[1]!.password(), 'second');
});

it("leaves a gateway's own password file in use, and reports that it differs", async () => {
  const { start } = createCluster();
  const withFile = `send: { routes: [{ ${RELAY}, passwordFile: secret }] }`;
  const gateways = [start(withFile, { secret: 'one' }), start(withFile, { secret: 'two' })];
  await settle(...gateways);
  assert.deepEqual(
    gateways.map(({ password }) => password()),
    ['one', 'two'],
  );
  assert.equal(listDifferences(...gateways).length, 1);
});

it("rejects an entry that was moved to another server's name", async () => {
  const { start, entries, errors } = createCluster();
  const one = start(ROUTE);
  const other = start(ROUTE.replace('relay', 'other'));
  one.enterPassword('secret');
  await settle(one);
  const file = storedPasswordFile(other.settings.data, other.settings.send.routes[0]!);
  entries.set(`shared-secret/${file.slice(other.layout.root.length + 1)}`, [...entries.values()][0]!);
  await settle(other);
  assert.equal(other.password(), null);
  assert.equal(errors.length, 1);
});

it('shares the passwords of the proxy and a scanner', async () => {
  const { start } = createCluster();
  const text = (file: string): string => `fetch: { proxy: { url: "http://proxy.example", user: gw${file} } }
scan: { scanners: [{ type: rspamd, server: "http://scan.example"${file} }] }`;
  const one = start(text(', passwordFile: secret'), { secret: 'sesame\n' });
  const two = start(text(''));
  followSharedSecrets(two.layout, console);
  const proxy = two.settings.fetch.proxy!;
  assert.throws(() => proxyCredentials(proxy), /no proxy password/);
  assert.equal(listDifferences(one, two).length, 2);
  await settle(one, two);
  assert.deepEqual(proxyCredentials(proxy), { 'proxy-authorization': `Basic ${btoa('gw:sesame')}` });
  assert.throws(() => proxyCredentials({ ...proxy, url: 'http://other.example' }), /no proxy password/);
  assert.equal(
    readIfExists(storedScannerPasswordFile(two.layout, two.settings.scan.scanners[0]!)),
    'sesame\n',
  );
  assert.deepEqual(listDifferences(one, two), []);
});

it('shares only the certificates of a CA file, and removes them when no gateway uses the file any more', async () => {
  const { start } = createCluster();
  const files = { 'ca.pem': `-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n${CA}` };
  const one = start(CA_FILE, files);
  const two = start(CA_FILE, files);
  const three = start('');
  assert.deepEqual(listDifferences(one, three), [{ name: 'send.tlsCaFile', missingOn: ['gw-2'] }]);
  await settle(one, two, three);
  assert.equal(three.readCas(), CA);
  assert.deepEqual(listDifferences(one, two, three), []);
  const restarted = start('', {}, one.folder);
  await settle(restarted, two, three);
  assert.equal(three.readCas(), CA);
  await settle(restarted, start('', {}, two.folder), three);
  assert.equal(one.readCas(), '');
  assert.equal(two.readCas(), '');
  assert.equal(three.readCas(), '');
});

it("lets a gateway from another cluster neither bring its CAs along nor replace the new cluster's password", async () => {
  const earlier = createCluster();
  const mover = earlier.start(ROUTE);
  const next = createCluster('second');
  const member = next.start(ROUTE);
  member.enterPassword('production', 1000);
  mover.enterPassword('test');
  await settle(earlier.start(CA_FILE, { 'ca.pem': CA }), mover);
  assert.equal(mover.readCas(), CA);
  await settle(member, next.start(ROUTE, {}, mover.folder));
  assert.equal(mover.password(), 'production');
  assert.equal(mover.readCas(), '');
  assert.equal(member.readCas(), null);
});

it('never lets an emptied file replace a password', async () => {
  const { start } = createCluster();
  const owner = start(`send: { routes: [{ ${RELAY}, passwordFile: secret }] }`, { secret: 'sesame' });
  const gateways = [owner, start(ROUTE), start(ROUTE)];
  await settle(...gateways);
  for (const blank of ['', '\n', '\ufeff\r\n']) {
    writeFileSync(join(owner.folder, 'secret'), blank);
    gateways[1]!.enterPassword(blank);
    await settle(...gateways);
    assert.equal(gateways[1]!.password(), 'sesame');
    assert.equal(gateways[2]!.password(), 'sesame');
    assert.deepEqual(listDifferences(...gateways), [
      { name: 'send.routes password (gw, relay.example:587)', missingOn: ['gw-1'] },
    ]);
  }
});

it('does not bring back the password that a password file had replaced', async () => {
  const withFile = `send: { routes: [{ ${RELAY}, passwordFile: secret }] }`;
  for (const isUpgrade of [true, false]) {
    const { start } = createCluster();
    const other = start(ROUTE);
    const before = start(ROUTE);
    if (isUpgrade) before.enterPassword('old');
    else {
      other.enterPassword('old', 1000);
      await settle(other, before);
    }
    const owner = start(withFile, { secret: 'new' }, before.folder);
    utimesSync(join(owner.folder, 'secret'), 2000, 2000);
    await settle(owner, other);
    rmSync(join(owner.folder, 'secret'));
    const restarted = start(withFile, {}, owner.folder);
    await settle(restarted, other);
    assert.equal(restarted.password(), 'new');
    assert.equal(other.password(), 'new');
  }
});

it('shares a password that is entered to replace a password file', async () => {
  const { start } = createCluster();
  const owner = start(`send: { routes: [{ ${RELAY}, passwordFile: secret }] }`, { secret: 'old' });
  const other = start(ROUTE);
  await settle(owner, other);
  owner.enterPassword('new');
  await settle(owner, other);
  await settle(start(ROUTE, {}, owner.folder), other);
  assert.equal(other.password(), 'new');
});
