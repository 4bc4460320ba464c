/**
 * Two gateways with one SoftHSM token each, in separate folders. The cluster key moves into the tokens and back while
 * mail flows, and a key stored in one token serves both gateways. A third gateway joins and is removed.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { cpSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { parseDocument } from 'yaml';
import type { GatewayStatus } from '#node/admin/features/monitoring/status/status-types.ts';
import type { HsmKeysOverview } from '#node/admin/features/pki/hsm-keys/hsm-keys-service.ts';
import type { MasterKeyStatus } from '#node/admin/features/pki/master-key/master-key-service.ts';
import { createHsmClient } from '#node/pki/hsm/client.ts';
import { openClusterKeys } from '#node/pki/keys/process/cluster-key-box.ts';
import { loadNodeKey } from '#node/pki/keys/process/node-key.ts';
import { TokenKey, TokenKeys } from '#node/pki/keys/process/token-keys.ts';
import { createLedgerClient } from '#node/storage/ledger/client.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import { keepProcessDown } from '#test/support/gateway/keep-process-down.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { exportOwnCas } from '#test/support/gateway/own-cas.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type SoftHsm, type SoftToken, softHsm } from '#test/support/node/pki/hsm/softhsm.ts';
import { PROGRAM } from '#test/support/program.ts';
import { flowsUntil } from './background-traffic.ts';

const WITHIN_MS = 180_000;
const OWN_DOMAIN = 'example.org';
const alice = `alice@${OWN_DOMAIN}`;
const carol = `carol@${OWN_DOMAIN}`;
const bob = 'bob@partner.example';
const reason = 'test';

interface Site {
  readonly gateway: Gateway;
  readonly soft: SoftHsm;
  readonly token: SoftToken;
}

const modules: SoftHsm[] = [];
let cluster: ScratchCluster;
let first: Site;
let second: Site;
let partner: OpensslPartner;
let root: string | Buffer;

/** The next process to start sees only this token. */
function createDevice(label: string): Omit<Site, 'gateway'> {
  const soft = softHsm();
  modules.push(soft);
  return { soft, token: soft.makeToken(label) };
}

function start({ gateway, soft }: Site): Promise<void> {
  Object.assign(process.env, soft.env);
  return gateway.start();
}

before(async () => {
  const firstDevice = createDevice('token-1');
  cluster = await ScratchCluster.start({ settings: { hsm: firstDevice.token.settings } });
  first = { ...firstDevice, gateway: cluster.first };
  await cluster.init();
  const secondDevice = createDevice('token-2');
  second = {
    ...secondDevice,
    gateway: await cluster.join('auto', cluster.first, { hsm: secondDevice.token.settings }),
  };
  await cluster.waitUntilHealthy(first.gateway);
  await cluster.waitUntilHealthy(second.gateway);
  await addDomain(first.gateway, OWN_DOMAIN);
  partner = opensslPartner(bob);
  const file = { fileName: 'bob.pem', base64: partner.certificate.toString('base64'), password: '', reason };
  await first.gateway.admin.mutate('certificates.import', file);
  root = (await exportOwnCas(first.gateway)).root;
});
after(async () => {
  await cluster?.remove();
  partner?.remove();
  for (const soft of modules) soft.remove();
});

const waitUntil = (condition: () => Promise<boolean> | boolean): Promise<void> =>
  until(condition, WITHIN_MS, () => cluster.output());
const readKeyStoreStatus = ({ gateway }: Site) => gateway.admin.query<MasterKeyStatus>('keyHome.status');
const readHsmKeys = ({ gateway }: Site) => gateway.admin.query<HsmKeysOverview>('residentKeys.read');
const hsm = ({ gateway }: Site, ...args: string[]) => cli(gateway.settingsFile, 'hsm', ...args);

/** Runs `sealgate hsm …` with the security officer's PIN. */
function runAsOfficer({ gateway, soft, token }: Site, ...args: string[]): Promise<void> {
  return new Promise((resolve, reject) => {
    const argv = [PROGRAM, 'hsm', ...args, '--config', gateway.settingsFile];
    const env = { ...process.env, ...soft.env };
    const child = execFile(process.execPath, argv, { env }, (error) => (error ? reject(error) : resolve()));
    child.stdin?.end(`${token.soPin}\n`);
  });
}

/** The cluster keys that can be found on a gateway's disk, and the IDs of the sealing keys in its token. */
async function readKeys({ gateway: { layout } }: Site) {
  const ledger = createLedgerClient(layout.ledgerSocket);
  const token = createHsmClient(layout);
  try {
    const { node } = await ledger.identity();
    const box = (await ledger.vault.get(`cluster-key/${node}`)) ?? assert.fail('no cluster key');
    const onDisk = openClusterKeys(node, loadNodeKey(layout.keys), new TokenKeys(token), box);
    return { onDisk, inToken: await token.sealingKeys({}) };
  } finally {
    ledger.close();
    token.close();
  }
}

async function moveWhileMailFlows(
  command: 'move-in' | 'move-out',
  to: MasterKeyStatus['home'],
): Promise<void> {
  const moveMasterKey = async (): Promise<void> => {
    await succeeds(hsm(second, command, '--reason', reason));
    for (const site of [first, second])
      await waitUntil(async () => (await readKeyStoreStatus(site)).home === to);
  };
  const both = [first.gateway, second.gateway];
  await flowsUntil(cluster, moveMasterKey(), {
    changesOn: both,
    mailsOn: both,
    domain: OWN_DOMAIN,
    seenOn: second.gateway,
  });
}

const sendToBob = ({ gateway }: Site, subject: string, from = alice): Promise<string> =>
  submit(gateway.insidePort, {
    from,
    to: [bob],
    mail: `From: ${from}\r\nTo: ${bob}\r\nSubject: ${subject}\r\nMessage-ID: <${subject}@${OWN_DOMAIN}>\r\nDate: Mon, 23 Nov 2026 10:00:00 +0000\r\n\r\n${subject}\r\n`,
  });

const findDelivered = (subject: string) =>
  cluster.gateways
    .flatMap(({ delivered }) => delivered)
    .find(({ text, recipients }) => recipients.includes(bob) && text.includes(`Subject: ${subject}`));

/** OpenSSL decrypts the message and verifies the signature. */
async function assertSentSigned(subject: string): Promise<void> {
  await waitUntil(() => findDelivered(subject) !== undefined);
  partner.file('mail.eml', findDelivered(subject)!.raw);
  const keyArgs = ['-recip', 'cert.pem', '-inkey', 'key.pem'];
  partner.file('signed.eml', partner.run(['cms', '-decrypt', '-in', 'mail.eml', ...keyArgs]));
  partner.file('root.pem', root);
  const trust = ['-CAfile', 'root.pem', '-purpose', 'smimesign'];
  assert.ok(partner.run(['cms', '-verify', '-in', 'signed.eml', ...trust]).includes(subject));
}

describe('two gateways with a token each', () => {
  it('refuse to move the cluster key into the tokens until each security officer has run the printed command', async () => {
    await waitUntil(async () =>
      (await readKeyStoreStatus(second)).gateways.every(({ token }) => token !== null),
    );
    const refused = await hsm(second, 'move-in', '--reason', reason);
    assert.equal(refused.code, 1);
    for (const [name, site] of Object.entries({ 'gw-1': first, 'gw-2': second })) {
      assert.match(refused.out, new RegExp(`^on ${name}, .*: sealgate hsm trust$`, 'm'));
      await runAsOfficer(site, 'trust');
    }
    assert.deepEqual((await readKeyStoreStatus(second)).missing, []);
  });

  it('report when one token no longer trusts the other', async () => {
    const { out } = await succeeds(hsm(first, 'trusted'));
    const sha256 = /^((?:[0-9a-f]{4} ){16}) +gw-2$/m.exec(out)?.[1] ?? assert.fail(out);
    await runAsOfficer(first, 'distrust', ...sha256.trim().split(' '));
    await waitUntil(async () => (await readKeyStoreStatus(second)).missing.length === 1);
    const [{ gateway, trust } = assert.fail()] = (await readKeyStoreStatus(second)).missing;
    assert.equal(gateway, 'gw-1');
    await runAsOfficer(first, 'trust', trust?.key ?? '');
    await waitUntil(async () => (await readKeyStoreStatus(second)).missing.length === 0);
  });

  it('move the cluster key into both tokens while mail flows, and leave it on no disk', async () => {
    await moveWhileMailFlows('move-in', 'token');
    const ids = new Set<string>();
    for (const site of [first, second])
      await waitUntil(async () => {
        const { onDisk, inToken } = await readKeys(site);
        for (const { id } of onDisk) ids.add(id);
        return onDisk.every((key) => key instanceof TokenKey && !key.isWrapped && inToken.includes(key.id));
      });
    assert.equal(ids.size, 1);
  });

  it('both sign with a key that is stored in only one token', async () => {
    await succeeds(hsm(first, 'new-keys', 'signing', '--reason', reason));
    await sendToBob(first, 'by-the-holder');
    await assertSentSigned('by-the-holder');
    await waitUntil(async () => (await readHsmKeys(second)).keys.length === 1);
    await sendToBob(second, 'forwarded');
    await assertSentSigned('forwarded');
    const { keys, use } = await readHsmKeys(second);
    assert.deepEqual(keys[0]?.gateways, ['gw-1']);
    assert.ok(use);
    assert.ok(use.forwarded.operations > use.forwarded.failed);
    assert.match((await hsm(first, 'keys')).out, /^gw-2 has requested \d+ operations from this gateway/m);
    assert.match((await succeeds(hsm(second, 'find-keys'))).out, /0 more keys.*lacks 1 key/s);
  });

  it("defer mail while the key's gateway is down, and send it when that is back", async () => {
    await first.gateway.stop();
    assert.match(await sendToBob(second, 'waited'), /^250/);
    await waitUntil(async () => {
      const { status } = await second.gateway.admin.query<{ status: GatewayStatus }>('status.overview');
      return status.line.waits.some((wait) => /in the HSM of another gateway/.test(wait.reason));
    });
    assert.equal(findDelivered('waited'), undefined);
    await start(first);
    await assertSentSigned('waited');
    await cluster.waitUntilHealthy(first.gateway);
    await cluster.waitUntilHealthy(second.gateway);
  });

  it('give the key to a third gateway that joins; after its removal, rotate the key and report what it still holds', async () => {
    const thirdDevice = createDevice('token-3');
    const joining = cluster.join('gateway', first.gateway, { hsm: thirdDevice.token.settings });
    joining.catch(() => {}); // Awaited below, because the new gateway is not ready until it has the key.
    const findMissingTrust = async () =>
      (await readKeyStoreStatus(first)).missing.find(({ trust }) => trust?.gateway === 'gw-3');
    await waitUntil(async () => (await findMissingTrust().catch(() => undefined)) !== undefined);
    await runAsOfficer(first, 'trust', (await findMissingTrust())?.trust?.key ?? '');
    const third = { ...thirdDevice, gateway: await joining };
    await cluster.waitUntilHealthy(third.gateway);
    await sendToBob(third, 'by-the-third', carol);
    await assertSentSigned('by-the-third');
    const listCarolsGateways = async () =>
      (await readHsmKeys(first)).keys.find(({ owner }) => owner === carol)?.gateways;
    await waitUntil(async () => isDeepStrictEqual(await listCarolsGateways(), ['gw-3']));

    const knownKeyIds = (await readKeys(third)).inToken;
    await third.gateway.stop();
    const { settingsFile } = first.gateway;
    const plan = await succeeds(cli(settingsFile, 'cluster', 'remove', 'gw-3', '--dry-run'));
    assert.match(plan.out, /1 private key is in its HSM alone/);
    await succeeds(cli(settingsFile, 'cluster', 'remove', 'gw-3', '--without-drain', '--reason', reason));
    for (const site of [first, second])
      await waitUntil(async () => {
        const found = await readKeys(site).catch(() => null);
        const [wrapping] = found?.onDisk ?? [];
        return wrapping instanceof TokenKey && !knownKeyIds.includes(wrapping.id) && !wrapping.isWrapped;
      });
    for (const { gateway } of [first, second])
      await cluster.waitForStatus(gateway, ({ writable, progress }) => writable && progress.length === 0);
    assert.deepEqual(await listCarolsGateways(), []);
    const { out } = await cli(settingsFile, 'status');
    const printed = /on gw-1, .*: sealgate hsm (distrust .*)$/m.exec(out)?.[1] ?? assert.fail(out);
    await runAsOfficer(first, ...printed.split(' '));
    await waitUntil(async () => (await readKeyStoreStatus(second)).surplus.length === 0);
  });

  it('both hold a key once its token is cloned, and then sign with either token unavailable', async () => {
    await second.gateway.stop();
    cpSync(join(first.soft.folder, 'tokens'), join(second.soft.folder, 'tokens'), { recursive: true });
    const settings = parseDocument(await readFile(second.gateway.settingsFile, 'utf8'));
    settings.setIn(['hsm', 'token'], first.token.label);
    await writeFile(second.gateway.settingsFile, settings.toString());
    await start(second);
    await waitUntil(async () =>
      isDeepStrictEqual((await readHsmKeys(first)).keys[0]?.gateways, ['gw-1', 'gw-2']),
    );
    await first.gateway.stop();
    await sendToBob(second, 'own-handle');
    await assertSentSigned('own-handle');
    await start(first);
    await cluster.waitUntilHealthy(first.gateway);
    await cluster.waitUntilHealthy(second.gateway);
    const allowRestart = keepProcessDown(first.gateway, 'hsm');
    try {
      await sendToBob(first, 'by-the-copy');
      await assertSentSigned('by-the-copy');
    } finally {
      allowRestart();
    }
    await waitUntil(async () => (await hsm(first, 'status')).code === 0);
  });

  it('list the replaced token as unused, so that a security officer can distrust it', async () => {
    await waitUntil(
      async () => new Set((await readKeyStoreStatus(first)).gateways.map(({ sha256 }) => sha256)).size === 1,
    );
    assert.deepEqual((await readKeyStoreStatus(first)).missing, []);
    const { out } = await succeeds(hsm(first, 'trusted'));
    const stale = /^((?:[0-9a-f]{4} ){16}) +no gateway of this cluster/m.exec(out)?.[1] ?? assert.fail(out);
    await runAsOfficer(first, 'distrust', ...stale.trim().split(' '));
    await waitUntil(async () => /trusts no key/.test((await hsm(first, 'trusted')).out));
  });

  it('move the cluster key out of the tokens while mail flows', async () => {
    await cluster.waitUntilHealthy(second.gateway);
    await moveWhileMailFlows('move-out', 'software');
    for (const site of [first, second])
      assert.ok(!(await readKeys(site)).onDisk.some((key) => key instanceof TokenKey));
    await sendToBob(second, 'afterwards');
    await assertSentSigned('afterwards');
  });
});
