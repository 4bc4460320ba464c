/** Whether anybody may rely on the built-in CA, and its replacement. test/system/gateway/example-ca.test.ts uses a real gateway. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { BATCH_EVENTS_MAX } from '#consensus/event-log.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { certificatesService } from '#node/admin/features/pki/certificates/certificates-service.ts';
import { findCaUse } from '#node/admin/features/system/setup/ca-use.ts';
import { usersService } from '#node/admin/features/users/users/users-service.ts';
import { awaitReadModels } from '#node/admin/server/api/service-deps.ts';
import { issueDeviceCertificate } from '#node/pki/ca/issue-device-certificate.ts';
import { replaceRoot } from '#node/pki/ca/replace-root.ts';
import { realParts } from '#test/support/node/admin/server/real-parts.ts';
import { SETTINGS } from '#test/support/node/pki/ca/scratch-gateway.ts';

async function setUp(t: TestContext) {
  const { parts, asActor, stop } = await realParts();
  t.after(stop);
  await parts.ca.ensure(asActor('cli'));
  const traces = { search: async () => ({ rows: [], next: null, silent: [] }) };
  return { deps: { ...parts, traces }, asActor };
}

it('counts the CA as unused only while the traces reach back to its creation', async (t) => {
  const { deps } = await setUp(t);
  assert.equal(await findCaUse(deps), null);
  const nowMs = () => Date.now() + (deps.settings.protect.tracesKeptDays + 1) * DAY_MS;
  assert.equal((await findCaUse({ ...deps, nowMs }))?.code, 'ca-may-be-known');
});

it('counts an OpenPGP key that the company key has certified as a use of the CA', async (t) => {
  const { deps, asActor } = await setUp(t);
  const address = 'ann@acme.example';
  await usersService(deps).addDomain({ domain: 'acme.example' }, asActor('olga'));
  await certificatesService(deps).createKeys({ address, technology: 'openpgp' }, asActor('olga'));
  assert.equal((await findCaUse(deps))?.name, address);
});

it('counts device certificates as a use of the CA, and revokes more of them than fit into one append', async (t) => {
  const { deps, asActor } = await setUp(t);
  for (let number = 0; number < BATCH_EVENTS_MAX; number++)
    await issueDeviceCertificate(deps, `scanner-${number}.acme.example`, asActor('olga'));
  assert.match((await findCaUse(deps))?.name ?? '', /scanner-0\.acme\.example.* \(\+97\)$/);
  const issued = [...deps.models.certificates.all()].map(({ facts }) => facts.sha256);
  await replaceRoot(deps, { ...SETTINGS, commonName: 'Acme Mail CA' }, async () => issued, asActor('olga'));
  await awaitReadModels(deps);
  assert.deepEqual(
    issued.filter((sha256) => deps.models.certificates.get(sha256)?.status !== 'revoked'),
    [],
  );
});
