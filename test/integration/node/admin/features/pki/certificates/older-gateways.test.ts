/** Our OpenPGP keys can be changed while an older gateway in the cluster cannot read the change, because it does not need to. */
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { LogError } from '#consensus/event-log.ts';
import { revokeOpenPgp } from '#node/admin/features/pki/certificates/revoke-openpgp.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { provisionOpenPgpKey } from '#node/pki/ca/openpgp-keys.ts';
import { ReadModels } from '#projections/read-models.ts';
import { meta, type ScratchGateway, scratchGateway } from '#test/support/node/pki/ca/scratch-gateway.ts';

const ALICE = { address: 'alice@example.org', name: 'Alice', language: 'en' } as const;
const DAY_MS = 86_400_000;
let gateway: ScratchGateway;
before(async () => {
  gateway = await scratchGateway();
});
after(() => gateway.stop());

it('a key is renewed and can be revoked while the log refuses `KeyUpdated` events', async () => {
  const { keys, ledger } = gateway.ports;
  const refusingLedger: typeof ledger = {
    readStream: ledger.readStream,
    append: async (batch, expect) => {
      if (batch.some(({ kind }) => kind === 'KeyUpdated'))
        throw new LogError('no-quorum', 'upgrade gw-2 first');
      return ledger.append(batch, expect);
    },
  };
  const ports = { keys, ledger: refusingLedger };
  const atMs = Date.now();
  const provisioned = await provisionOpenPgpKey(ports, ALICE, meta({ atMs }));
  assert.ok(provisioned.kind === 'done');
  assert.deepEqual(await provisionOpenPgpKey(ports, ALICE, meta({ atMs: atMs + 720 * DAY_MS })), provisioned);

  const models = new ReadModels();
  for (const event of await gateway.events()) models.apply(event);
  const parts = { ...ports, models, feed: { waitForPosition: async () => {} } };
  const head = async () => ({ position: 0n });
  const deps = { ...parts, ledger: { ...refusingLedger, head } } as unknown as ServiceDeps;
  await revokeOpenPgp(deps, provisioned.fingerprint, 'keyCompromise', {
    ...meta({ atMs }),
    roles: [],
  } as never);
  for (const event of (await gateway.events()).slice(-1)) models.apply(event);
  assert.equal(models.ownKeys.findByFingerprint(provisioned.fingerprint)?.status, 'revoked');
});
