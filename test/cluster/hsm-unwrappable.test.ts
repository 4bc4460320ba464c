/**
 * A pair whose first gateway has openCryptoki's token, which cannot restrict wrapping to trusted keys. Its keys are never
 * made extractable, so they stay in that token, and the operator must accept that.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import type { HsmKeysOverview } from '#node/admin/features/pki/hsm-keys/hsm-keys-service.ts';
import type { MasterKeyStatus } from '#node/admin/features/pki/master-key/master-key-service.ts';
import { describeInOwnNetwork } from '#test/support/cluster/own-network.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { openCryptoki } from '#test/support/node/pki/hsm/opencryptoki.ts';
import { type SoftHsm, softHsm } from '#test/support/node/pki/hsm/softhsm.ts';

const WITHIN_MS = 120_000;
const ALERT = /Only one gateway can use .*alice@example\.org.*sealgate hsm accept/s;

describeInOwnNetwork('a pair with a token that cannot wrap safely', import.meta.filename, {}, () => {
  let cluster: ScratchCluster;
  let soft: SoftHsm;

  const sealgate = (on: Gateway, ...args: string[]) => cli(on.settingsFile, ...args);
  const readOverview = () => cluster.first.admin.query<HsmKeysOverview>('residentKeys.read');
  const searchAuditLog = async (reason: string): Promise<string> =>
    (await succeeds(sealgate(cluster.gateways[1]!, 'audit', 'list', '--search', reason))).out;

  async function waitForStatusOnBoth(
    condition: (result: { code: number; out: string }) => boolean,
  ): Promise<void> {
    for (const gateway of cluster.gateways) {
      let last = { code: 1, out: '' };
      const isConditionMet = async (): Promise<boolean> => {
        last = await sealgate(gateway, 'status');
        return condition(last);
      };
      await until(isConditionMet, WITHIN_MS, () => last.out);
    }
  }

  before(async () => {
    cluster = await ScratchCluster.start({ settings: { hsm: openCryptoki('token-1') } });
    await addDomain(cluster.first, 'example.org');
    await cluster.init();
    soft = softHsm();
    await cluster.join('auto', cluster.first, { hsm: soft.makeToken('token-2').settings });
    for (const gateway of cluster.gateways) await cluster.waitUntilHealthy(gateway);
    const arePublished = async (): Promise<boolean> =>
      (await cluster.first.admin.query<MasterKeyStatus>('keyHome.status')).gateways.every(
        ({ token }) => token !== null,
      );
    await until(arePublished, WITHIN_MS, () => cluster.output());
  });
  after(async () => {
    await cluster?.remove();
    soft?.remove();
  });

  it('refuses --replicate on either gateway, and names the alternatives', async () => {
    for (const gateway of cluster.gateways) {
      const { code, error } = await sealgate(
        gateway,
        'hsm',
        'new-keys',
        'signing',
        '--replicate',
        '--reason',
        'test',
      );
      assert.match(error, /gw-1 cannot replicate keys safely: .*CKA_WRAP_WITH_TRUSTED/);
      assert.match(error, /event log.*share one HSM.*sealgate hsm accept/);
      assert.equal(code, 1);
    }
    assert.equal((await readOverview()).residence.signing, false);
  });

  it('records the choice of unexportable keys, and raises an alert once such a key exists', async () => {
    await succeeds(sealgate(cluster.first, 'hsm', 'new-keys', 'signing', '--reason', 'one token will do'));
    await cluster.first.admin.mutate('certificates.createKeys', {
      address: 'alice@example.org',
      technology: 'smime',
    });
    await waitForStatusOnBoth(({ code, out }) => code === 1 && ALERT.test(out));
    assert.deepEqual(
      (await readOverview()).keys.map(({ gateways, wrappable }) => ({ gateways, wrappable })),
      [{ gateways: ['gw-1'], wrappable: false }],
    );
    assert.match(await searchAuditLog('one token will do'), /one token will do/);
  });

  it('records that the operator accepts the risk, which clears the alert but not the warning before a recovery', async () => {
    await succeeds(sealgate(cluster.first, 'hsm', 'accept', 'signing', '--reason', 'the token has a backup'));
    await waitForStatusOnBoth(({ out }) => /accepts changes/.test(out) && !/HSM key/.test(out));
    assert.match(await searchAuditLog('the token has a backup'), /the token has a backup/);
    const { out } = await sealgate(
      cluster.gateways[1]!,
      'cluster',
      'recover',
      '--confirm-dead',
      'gw-1',
      '--reason',
      'test',
      '--dry-run',
    );
    assert.match(out, /1 private key is in its HSM alone \(alice@example\.org\)/);
  });
});
