/** What the pages for users, external users and domains read, from real services. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { generateKey } from 'openpgp';
import { createOrganisationsService } from '#node/admin/features/access/organisations/organisations-service.ts';
import { createOrganisationScope } from '#node/admin/features/access/organisations/scope.ts';
import { scopedUsers } from '#node/admin/features/access/organisations/scoped-users.ts';
import { createAuditService } from '#node/admin/features/audit/log/audit-service.ts';
import { certificatesService } from '#node/admin/features/pki/certificates/certificates-service.ts';
import { domainKeysService } from '#node/admin/features/pki/domain-keys/domain-keys-service.ts';
import { directoryService } from '#node/admin/features/users/directory/directory-service.ts';
import { parseListFile } from '#node/admin/features/users/directory/read-file.ts';
import {
  EXTERNAL_SOURCES,
  externalUsersService,
} from '#node/admin/features/users/users/external-users-service.ts';
import { type UserSearch, usersService } from '#node/admin/features/users/users/users-service.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';

const UNFILTERED = { search: '', page: 0, pageRows: 50, state: null };
let gateway: RealParts;

async function importStaff(csv: string): Promise<void> {
  const file = { bytes: Buffer.from(csv), list: '', isPartial: false, encoding: null, columns: [] };
  await directoryService(gateway.parts as never).import({ ...file, confirmed: true }, gateway.asActor('cli'));
}

const buildStaffCsv = (department: string): string => `mail;proxyAddresses;department;groups
anna@example.org;smtp:a.muster@example.org;Radiology;Doctors
zoe@example.org;;${department};Nurses
tom@town.example;;Archive;
guest@elsewhere.example;;Radiology;
`;

before(async () => {
  gateway = await realParts();
  const { parts, asActor } = gateway;
  const users = usersService(parts);
  const certificates = certificatesService(parts);
  await createOrganisationsService(parts).add({ name: 'town' }, asActor('cli'));
  await users.addDomain({ domain: 'town.example', organisation: 'town' }, asActor('cli'));
  for (const address of ['a.muster@example.org', 'anna@example.org', 'joanna@example.org'])
    await users.enroll({ address, name: '' }, asActor('cli'));
  for (const address of ['anna@example.org', 'joanna@example.org'])
    await certificates.createKeys({ address, technology: 'openpgp' }, asActor('cli'));
  await domainKeysService(parts).renew({ domain: 'example.org', technology: 'openpgp' }, asActor('cli'));
  const { publicKey } = await generateKey({ userIDs: [{ email: 'lea@liberty.example' }] });
  await certificates.import(
    { fileName: 'lea.asc', bytes: Buffer.from(publicKey), password: '' },
    asActor('cli'),
  );
  await importStaff(buildStaffCsv('Admissions'));
});
after(() => gateway?.stop());

describe('the table of users', () => {
  const searchAddresses = async (request: Partial<UserSearch>, users = usersService(gateway.parts).search) =>
    (await users({ ...UNFILTERED, ...request })).rows.map(({ address }) => address);

  it('has one row for each user in our domains, and none for aliases or domain keys', async () => {
    const { rows } = await usersService(gateway.parts).search(UNFILTERED);
    assert.deepEqual(
      rows.map(({ address, state, department, keys }) => ({ address, state, department, keys })),
      [
        { address: 'anna@example.org', state: 'active', department: 'Radiology', keys: ['openpgp'] },
        { address: 'joanna@example.org', state: 'active', department: null, keys: ['openpgp'] },
        { address: 'tom@town.example', state: 'on-demand', department: 'Archive', keys: [] },
        { address: 'zoe@example.org', state: 'on-demand', department: 'Admissions', keys: [] },
      ],
    );
    assert.deepEqual(rows[0]?.aliases, ['a.muster@example.org']);
    await importStaff(buildStaffCsv('Anaesthesia'));
    assert.deepEqual(await searchAddresses({ search: 'anaes' }), ['zoe@example.org'], 'after a new import');
  });

  it('is searched and sorted across pages', async () => {
    for (const search of ['radio', 'doctors', 'a.muster'])
      assert.deepEqual(await searchAddresses({ search }), ['anna@example.org'], search);
    assert.deepEqual(await searchAddresses({ order: 'department', pageRows: 1 }), ['zoe@example.org']);
    assert.deepEqual(await searchAddresses({ order: '-groups', pageRows: 2 }), [
      'zoe@example.org',
      'anna@example.org',
    ]);
    assert.deepEqual(await searchAddresses({ order: '-department', page: 3, pageRows: 1 }), [
      'joanna@example.org',
    ]);
    assert.deepEqual(await searchAddresses({ state: 'active' }), ['anna@example.org', 'joanna@example.org']);
  });

  it("shows an organisation's operators only their own users and domains", async () => {
    const town = scopedUsers(
      usersService(gateway.parts),
      createOrganisationScope(gateway.parts.models, 'town'),
    );
    assert.deepEqual(await searchAddresses({}, town.search), ['tom@town.example']);
    assert.equal((await town.search({ ...UNFILTERED, search: 'radio' })).total, 0);
    await assert.rejects(town.get({ address: 'anna@example.org' }), { code: 'unknown' });
    assert.equal((await town.locate({ name: 'anna@example.org' }))?.isOurs, false);
    assert.equal((await town.locate({ name: 'Town.example' }))?.isOurs, true);
    assert.equal(await town.locate({ name: 'not a name' }), null);
  });
});

it('lists external users only from the sources that the caller may read', async () => {
  const { list } = externalUsersService(gateway.parts);
  assert.deepEqual((await list({ ...UNFILTERED, having: null, sources: EXTERNAL_SOURCES })).rows, [
    { address: 'lea@liberty.example', smime: 0, openpgp: 1, pdf: 0, webmail: null },
  ]);
  assert.equal((await list({ ...UNFILTERED, having: null, sources: ['pdf', 'webmail'] })).total, 0);
  assert.equal((await list({ ...UNFILTERED, having: 'smime', sources: EXTERNAL_SOURCES })).total, 0);
});

it('finds the keys of exactly one address or domain, including assigned ones', async () => {
  const certificates = certificatesService(gateway.parts);
  const listAddressesByOwner = async (owner: string) =>
    (await certificates.listByOwner({ owner })).flatMap((row) => row.addresses);
  assert.deepEqual(await listAddressesByOwner('Anna@example.org'), ['anna@example.org']);
  assert.equal((await certificates.listByOwner({ owner: 'example.org' })).length, 1);
  assert.deepEqual(await listAddressesByOwner('max@liberty.example'), []);
  const [key] = await certificates.listByOwner({ owner: 'lea@liberty.example' });
  await certificates.assign({ id: key?.id ?? '', to: 'liberty.example' }, gateway.asActor('cli'));
  for (const owner of ['max@liberty.example', 'liberty.example'])
    assert.deepEqual(await listAddressesByOwner(owner), ['lea@liberty.example'], owner);
});

it("shows a name from a list's name column, or from its first and last name", async (t) => {
  const { parts, asActor, stop } = await realParts();
  t.after(stop);
  const csv = 'Email,Name,Last name,First name\na@example.org,Anna de Vries,,\nb@example.org,,McRae,Ben\n';
  const file = { bytes: Buffer.from(csv), list: '', isPartial: false, encoding: null, columns: [] };
  await directoryService(parts as never).import({ ...file, confirmed: true }, asActor('cli'));
  const { rows } = await usersService(parts).search(UNFILTERED);
  assert.deepEqual(
    rows.map(({ name }) => name),
    ['Anna de Vries', 'Ben McRae'],
  );
  const lowerCase = { ...file, bytes: Buffer.from(csv.toLowerCase()) };
  assert.equal((await directoryService(parts as never).preview(lowerCase)).changed.count, 0);
});

it('finds a group member by display name within a full export', async () => {
  const ldif = [
    'dn: uid=a,dc=example\nobjectClass: person\ncn: Anna Muster\ndisplayName: ANNA MUSTER\nmail: a@example.org\n',
    'dn: cn=Board,dc=example\nobjectClass: groupOfNames\ncn: Board\nmember: anna muster\n',
  ].join('\n');
  const file = { bytes: Buffer.from(ldif), encoding: null, columns: [] };
  const { entries } = await parseListFile(file, async () => ({
    findUsersByName: () => [],
    isGroup: () => false,
  }));
  assert.deepEqual(
    entries.map(({ groups }) => groups),
    [['Board']],
  );
});

it('lists the events of a domain, whatever the case of its name', async () => {
  const { history } = createAuditService(gateway.parts.ledger, gateway.parts.models);
  const kinds = (await history({ of: 'domain', id: 'Town.example' })).map(({ kind }) => kind);
  assert.deepEqual(kinds, ['MailDomainAdded', 'OrganisationChosen']);
});
