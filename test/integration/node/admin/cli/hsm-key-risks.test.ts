/**
 * The commands that report HSM keys at risk, and accept them.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import { perform } from '#node/admin/server/api/service-deps.ts';
import { listExpiries } from '#node/pki/ca/expiries.ts';
import { type Cli, cli, expectSuccess } from '#test/support/node/admin/cli/cli-run.ts';
import { fakeCluster } from '#test/support/node/admin/server/fake-cluster/fake-cluster.ts';
import { addHsmKey, fakeKeyHolders } from '#test/support/node/admin/server/fake-cluster/fake-hsm-keys.ts';
import { PASSWORD, type RunningWeb, runningWeb } from '#test/support/node/admin/server/running-web.ts';
import { ANNA, addSmimeKeys, addUsers } from '#test/support/node/admin/server/seed.ts';
import { webClient } from '#test/support/node/admin/server/web-client.ts';

const CARL = 'carl@example.org';
let web: RunningWeb;
let run: Cli;
before(async () => {
  web = await runningWeb();
  run = cli('--data', web.layout.root);
  await addUsers(web);
  await addSmimeKeys(web, ANNA);
  fakeCluster(web);
  await fakeKeyHolders(web);
  await addHsmKey(web, 'dora@example.org', ['gw-1', 'gw-2'], { wrappable: true });
});
after(() => web?.dispose());

it('reports a key that only one gateway has, in the status of the gateway and of the cluster', async () => {
  await expectSuccess(run('cluster'));
  await addHsmKey(web, CARL, ['gw-2']);
  for (const command of ['status', 'cluster']) {
    const { code, out } = await run(command);
    assert.match(
      out,
      /! {2}Only one gateway can use 1 HSM key\. Affected: carl@example\.org\..*token of gw-2/,
    );
    assert.equal(code, 1);
  }
  const keys = await expectSuccess(run('hsm', 'keys'));
  assert.match(keys, /carl@.* gw-2 +no +no +! one gateway only/);
  assert.match(keys, /dora@.* gw-1, gw-2 +no +yes +-/);
});

it('names the owner only to operators who may list certificates', async () => {
  await web.addOperator('nora', ['network-operator']);
  const client = webClient(web.url);
  await client.signIn('nora', PASSWORD);
  const overview = JSON.stringify((await client.query('status.overview')).data);
  assert.match(overview, /hsm-key-single/);
  assert.doesNotMatch(overview, /carl@/);
});

it('records an acceptance without the address, which ends the alert', async () => {
  await expectSuccess(run('hsm', 'accept', CARL, '--reason', 'the token is backed up'));
  await expectSuccess(run('cluster'));
  const [event] = await web.deps.ledger.readStream('accepted-key-risks');
  assert.match(event?.reason ?? '', /^the token is backed up/);
  assert.doesNotMatch(Buffer.from(event?.payload ?? []).toString(), /carl/);
});

it('still warns of that key before its gateway is removed, replaced or declared dead', async () => {
  const warning = /!! gw-2: 1 private key is in its HSM alone \(carl@example\.org\).*keep the token of gw-2/s;
  for (const args of [['remove'], ['replace'], ['recover', '--confirm-dead']]) {
    assert.match(await expectSuccess(run('cluster', ...args, 'gw-2-0000000a', '--dry-run')), warning);
    assert.doesNotMatch(
      await expectSuccess(run('cluster', ...args, 'gw-1-0000000a', '--dry-run')),
      /HSM alone/,
    );
  }
});

it('raises the alert again once the acceptance is withdrawn', async () => {
  const out = await expectSuccess(run('hsm', 'accept', 'all', '--withdraw', '--reason', 'test'));
  assert.match(out, /nothing is accepted\n! {2}1 key is still at risk/);
  assert.equal((await run('cluster')).code, 1);
});

it('does not say that a CA issues when no gateway has its key', async () => {
  const { authorityId, keyId } = [...web.deps.models.cas.listActive()].find(
    ({ facts }) => facts.purpose === 'people',
  )!.facts;
  assert.match(await expectSuccess(run('ca', 'list')), /issues for people/);
  const move = { type: 'MoveKeyToHsm', gateway: 'removed', uri: 'pkcs11:token=lost' } as const;
  await perform(web.deps, keyRecordDecider, keyStream(keyId), move, web.asActor());
  await web.deps.keys.testHsmKey({ keyId }); // Evicts the software key from memory.
  const list = await expectSuccess(run('ca', 'list'));
  assert.doesNotMatch(list, /issues for people/);
  assert.match(list, new RegExp(`${authorityId} .*no gateway has its key`));
  assert.match(
    (await run('status')).out,
    new RegExp(`!! 1 HSM key is not available on any gateway. Affected: ${authorityId}`),
  );
  assert.match((await run('keys', 'create', 'ben@example.org')).err, /needs an HSM key that no gateway has/);
});

it('stops warning about the CRL of a replaced CA once the loss of its key is accepted', async (t) => {
  await expectSuccess(run('ca', 'create', '--reason', 'its key is lost'));
  const { crl, facts } = [...web.deps.models.cas.listActive()].find((ca) => ca.facts.purpose === 'people')!;
  const countWarnings = async (): Promise<number> => {
    const clock = t.mock.method(Date, 'now', () => crl!.nextUpdate);
    const { authorities } = await web.services.status.status().finally(() => clock.mock.restore());
    const crls = listExpiries(web.deps, Date.now(), 0).filter(({ what }) => what === 'own-list');
    return [...authorities, ...crls].filter(({ name }) => name === facts.subject).length;
  };
  assert.equal(await countWarnings(), 2);
  await expectSuccess(run('hsm', 'accept', facts.authorityId, '--lost', '--reason', 'test'));
  assert.equal(await countWarnings(), 0);
  assert.doesNotMatch((await run('status')).out, /not available on any gateway/);
});
