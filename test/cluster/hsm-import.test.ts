/**
 * Imported and OpenPGP keys in a cluster of two gateways with a SoftHSM token each, and one without an HSM.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import type { HsmKeysOverview } from '#node/admin/features/pki/hsm-keys/hsm-keys-service.ts';
import type { MasterKeyStatus } from '#node/admin/features/pki/master-key/master-key-service.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import { type GnupgPartner, gnupgPartner } from '#test/support/gateway/gnupg-partner.ts';
import { keepProcessDown } from '#test/support/gateway/keep-process-down.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type SoftHsm, softHsm } from '#test/support/node/pki/hsm/softhsm.ts';

const ALICE = 'alice@example.org';
const DORA = 'dora@example.org';
const BOB = 'bob@partner.example';
const reason = 'test';
const modules: SoftHsm[] = [];
let cluster: ScratchCluster;
let first: Gateway;
let second: Gateway;
let withoutHsm: Gateway;
let bob: GnupgPartner;
let messageCount = 0;

/** The next process to start sees only this token. */
function createToken(label: string) {
  modules.push(softHsm());
  return { hsm: modules.at(-1)!.makeToken(label).settings };
}

const waitUntil = (condition: () => Promise<boolean> | boolean): Promise<void> =>
  until(condition, 120_000, () => cluster.output());
const hsm = ({ settingsFile }: Gateway, ...args: string[]) => cli(settingsFile, 'hsm', ...args);
const readKey = async ({ admin }: Gateway, address: string) =>
  (await admin.query<HsmKeysOverview>('residentKeys.read')).keys.find(({ owner }) => owner === address);

before(async () => {
  cluster = await ScratchCluster.start();
  withoutHsm = cluster.first;
  await cluster.init();
  first = await cluster.join('auto', withoutHsm, createToken('token-1'));
  second = await cluster.join('auto', withoutHsm, createToken('token-2'));
  for (const gateway of [first, second, withoutHsm]) await cluster.waitUntilHealthy(gateway);
  await addDomain(first, 'example.org');
  bob = gnupgPartner(BOB);
  const base64 = bob.run(['--export', BOB]).toString('base64');
  await first.admin.mutate('certificates.import', { fileName: 'bob.gpg', base64, password: '', reason });
  const readTokenStatus = async () => (await first.admin.query<MasterKeyStatus>('keyHome.status')).gateways;
  await waitUntil(async () => (await readTokenStatus()).filter(({ token }) => token !== null).length === 2);
});
after(async () => {
  await cluster?.remove();
  bob?.remove();
  for (const soft of modules) soft.remove();
});

async function createKey({ admin }: Gateway, address: string): Promise<string> {
  const [id = ''] = await admin.mutate<string[]>('certificates.createKeys', {
    address,
    technology: 'openpgp',
  });
  return id;
}

/** The user signs for Bob, and decrypts his reply. */
async function exchange(gateway: Gateway, user: string, id: string): Promise<void> {
  const sendAndReceive = async (port: number, from: string, to: string, entity: string): Promise<string> => {
    const field = `Message-ID: <${++messageCount}@example.org>`;
    const mail = `From: ${from}\nTo: ${to}\nSubject: results\n${field}\n${entity}`.replace(/\r?\n/g, '\r\n');
    await submit(port, { from, to: [to], mail });
    const find = () =>
      cluster.gateways.flatMap(({ delivered }) => delivered).find(({ text }) => text.includes(field));
    await waitUntil(() => find() !== undefined);
    return find()!.text;
  };
  const { base64 } = await gateway.admin.query<{ base64: string }>('certificates.export', {
    id,
    format: 'openpgp-binary',
  });
  bob.run(['--import'], Buffer.from(base64, 'base64'));
  assert.match(
    bob.decrypt(await sendAndReceive(gateway.insidePort, user, BOB, '\nhello\n')).status,
    /GOODSIG/,
  );
  const encrypted = bob.run(['--armor', '--encrypt', '--recipient', user], 'thank you\n');
  assert.match(await sendAndReceive(gateway.outsidePort, BOB, user, `\n${encrypted}`), /thank you/);
}

describe('a key that is imported on one gateway', () => {
  let id: string;

  it('keeps its sealed copy until the other token has it too', async () => {
    id = await createKey(first, ALICE);
    const allowRestart = keepProcessDown(second, 'hsm');
    try {
      await succeeds(hsm(first, 'import', ALICE, '--reason', reason));
      const refused = await hsm(first, 'erase-copies', ALICE, '--reason', reason);
      assert.equal(refused.code, 1);
      assert.match(refused.out, /the token of gw-3 lacks it/);
    } finally {
      allowRestart();
    }
    await waitUntil(async () => isDeepStrictEqual((await readKey(first, ALICE))?.gateways, ['gw-2', 'gw-3']));
    await succeeds(hsm(first, 'erase-copies', ALICE, '--reason', reason));
  });

  it('serves a gateway without an HSM while the first token is unavailable', async () => {
    await waitUntil(async () => (await readKey(withoutHsm, ALICE))?.sealedCopy === false);
    const allowRestart = keepProcessDown(first, 'hsm');
    await exchange(withoutHsm, ALICE, id).finally(allowRestart);
    const { use } = await withoutHsm.admin.query<HsmKeysOverview>('residentKeys.read');
    assert.ok(use);
    assert.ok(use.forwarded.operations - use.forwarded.failed >= 2);
    await waitUntil(async () => (await hsm(first, 'status')).code === 0);
  });
});

describe('a gateway without an HSM', () => {
  it("has an OpenPGP key generated and renewed in another gateway's token", async () => {
    await succeeds(
      hsm(withoutHsm, 'new-keys', 'openpgp', '--openpgp-algorithm', 'nistp256', '--reason', reason),
    );
    const id = await createKey(withoutHsm, DORA);
    await exchange(withoutHsm, DORA, id);
    const { gateways } = (await readKey(withoutHsm, DORA))!;
    assert.equal(gateways.length, 1);
    await succeeds(cli(withoutHsm.settingsFile, 'keys', 'renew', id, '--reason', reason));
    assert.deepEqual((await readKey(withoutHsm, DORA))?.gateways, gateways);
    await exchange(withoutHsm, DORA, id);
  });
});
