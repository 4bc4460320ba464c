/** Leaving demo mode removes what the demo created, and nothing else. test/system/e2e/first-run.test.ts uses a real gateway. */
import assert from 'node:assert/strict';
import { after, it } from 'node:test';
import { generateKey } from 'openpgp';
import { authoritiesService } from '#node/admin/features/pki/authorities/authorities-service.ts';
import { certificatesService } from '#node/admin/features/pki/certificates/certificates-service.ts';
import {
  findSamplePartners,
  findSampleUsers,
  removeSampleData,
} from '#node/admin/features/system/setup/sample-data.ts';
import { usersService } from '#node/admin/features/users/users/users-service.ts';
import { awaitReadModels } from '#node/admin/server/api/service-deps.ts';
import { DEMO_PARTNER_PGP, DEMO_USER } from '#node/mail/demo/demo-material.ts';
import { replaceRoot } from '#node/pki/ca/replace-root.ts';
import { realParts } from '#test/support/node/admin/server/real-parts.ts';
import { SETTINGS } from '#test/support/node/pki/ca/scratch-gateway.ts';

it('removes sample users, keys and CAs, and keeps what an operator added or real mail needs', async () => {
  const { parts, asActor, stop } = await realParts();
  after(stop);
  const { models } = parts;
  const users = usersService(parts);
  const certificates = certificatesService(parts);
  const system = () => ({ ...asActor('cli'), actor: 'system' });
  await parts.ca.ensure(system());
  await users.addDomain({ domain: 'acme.example' }, asActor('olga'));
  const actors = {
    [DEMO_USER]: system,
    'ann@acme.example': system,
    'own@example.org': () => asActor('olga'),
  };
  for (const [address, actor] of Object.entries(actors)) {
    await users.enroll({ address, name: '' }, actor());
    for (const technology of ['smime', 'openpgp'] as const)
      await certificates.createKeys({ address, technology }, actor());
  }
  const importKey = async (actor: ReturnType<typeof asActor>): Promise<void> => {
    const { publicKey } = await generateKey({ userIDs: [{ email: DEMO_PARTNER_PGP }] });
    await certificates.import({ fileName: 'bob.asc', bytes: Buffer.from(publicKey), password: '' }, actor);
  };
  await importKey(system());
  await importKey(asActor('olga'));
  const issued = [...models.certificates.all()].map(({ facts }) => facts.sha256);
  await replaceRoot(parts, { ...SETTINGS, commonName: 'Acme Mail CA' }, async () => issued, asActor('olga'));
  await awaitReadModels(parts);
  const getKeys = (address: string) => ({
    keys: models.ownKeys.listByAddress(address),
    certificates: models.certificates.listByAddress(address),
  });
  const listKeptKeys = () => ['ann@acme.example', 'own@example.org'].map(getKeys);
  const before = listKeptKeys();
  assert.ok(before.flatMap(Object.values).every(({ length }) => length > 0));
  assert.deepEqual(findSampleUsers(models), [DEMO_USER]);
  assert.deepEqual(findSamplePartners(models), [DEMO_PARTNER_PGP]);

  await removeSampleData(parts, findSampleUsers(models), asActor('olga'));

  assert.deepEqual(getKeys(DEMO_USER), { keys: [], certificates: [] });
  assert.equal(models.users.findEnrolled(DEMO_USER), null);
  assert.deepEqual(listKeptKeys(), before);
  assert.deepEqual(
    models.partnerKeys.listByAddress(DEMO_PARTNER_PGP).map(({ importedBy }) => importedBy),
    ['operator/olga'],
  );
  const cluster = { view: async () => ({ members: [] }) } as never;
  const cas = await authoritiesService({ ...parts, cluster, queryGateways: async () => [] }).list();
  assert.deepEqual(
    cas.map(({ name, revoked }) => ({ hasNewName: name.startsWith('Acme Mail CA'), revoked })),
    Array(3).fill({ hasNewName: true, revoked: false }),
  );
  const request = { search: '', page: 0, pageRows: 50, technology: null };
  const { rows } = await certificates.list({ ...request, kind: 'authority' });
  assert.deepEqual(
    rows.filter(({ revoked }) => revoked),
    [],
  );

  const { position } = models;
  await removeSampleData(parts, findSampleUsers(models), asActor('olga'));
  assert.equal(models.position, position, 'a second call records nothing');
});
