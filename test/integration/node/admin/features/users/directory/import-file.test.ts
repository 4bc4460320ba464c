/** Importing a file, with the worker thread and a real event log. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { createOrganisationScope } from '#node/admin/features/access/organisations/scope.ts';
import { scopedImport } from '#node/admin/features/access/organisations/scoped-users.ts';
import { directoryService } from '#node/admin/features/users/directory/directory-service.ts';
import { importFile } from '#node/admin/features/users/directory/import-file.ts';
import { toEnrolledEntries } from '#node/admin/features/users/users/import-rows.ts';
import { usersService } from '#node/admin/features/users/users/users-service.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';

let gateway: RealParts;
before(async () => {
  gateway = await realParts();
});
after(() => gateway?.stop());

const buildListFile = (text: string, list = '') => ({
  bytes: Buffer.from(text),
  encoding: null,
  columns: [],
  list,
  isPartial: false,
});
const commit = (confirmed = false) => ({ actor: gateway.asActor('cli'), confirmed });
const getName = (address: string) => gateway.parts.models.users.findEnrolled(address)?.name;

describe('a file of users', () => {
  it('has a result for each row, which the preview predicts', async () => {
    const users = usersService(gateway.parts);
    await users.enroll({ address: 'ida@example.org', name: 'Ida K?hn' }, gateway.asActor('cli'));
    await users.enroll({ address: 'rex@example.org', name: 'Rex' }, gateway.asActor('cli'));
    await users.withdraw({ address: 'rex@example.org' }, gateway.asActor('cli'));
    const text = `UPN;mail;Name;Enabled;Groups
e1@example.org;jo@example.org;Jo Doe;True;Board
e2@example.org;off@example.org;Off;False;Board
e3@example.org;;Service;True;
;guest@partner.example;Guest;True;
;;Printer;;
;not an address;X;;
;x@example.org;Doe; Jo;True;Board
;ida@example.org;Ida Kühn;True;
;rex@example.org;Rex;True;
;long@example.org;${'n'.repeat(65)};True;
;jo@example.org;Jo Doe;True;IT`;
    const request = { ...buildListFile(text, 'staff'), seats: true, allRows: true };
    const { position } = gateway.parts.models;
    const preview = await importFile(gateway.parts, request, null);
    assert.equal((await gateway.parts.ledger.head()).position, position);
    assert.deepEqual(
      preview.rows.map(({ line, outcome, seat }) => `${line} ${outcome} ${seat}`),
      [
        '2 new added',
        '3 new disabled',
        '4 new sign-in-name',
        '5 new external',
        '6 no-address null',
        '7 skipped null',
        '8 skipped null',
        '9 new renamed',
        '10 new restored',
        '11 new refused',
        '12 new repeated',
      ],
    );
    assert.deepEqual(await importFile(gateway.parts, request, commit()), preview);
    assert.equal(getName('jo@example.org'), 'Jo Doe');
    assert.equal(getName('ida@example.org'), 'Ida Kühn');
    assert.equal(getName('rex@example.org'), 'Rex');
    for (const user of ['off', 'e1', 'e3', 'long'])
      assert.equal(getName(`${user}@example.org`), undefined, user);
    assert.deepEqual(gateway.parts.models.directory.getUserFacts(['jo@example.org']).groups, ['Board', 'IT']);
    const imported = gateway.parts.models.position;
    const again = await importFile(gateway.parts, request, commit());
    assert.equal(gateway.parts.models.position, imported);
    assert.equal(again.rows[0]?.outcome, 'unchanged');
    assert.deepEqual(
      toEnrolledEntries(again)
        .slice(0, 2)
        .map(({ outcome }) => outcome),
      ['already-known', 'refused'],
    );
  });

  it("gives no seat outside the organisation when an organisation's operator imports it", async () => {
    const scope = createOrganisationScope(gateway.parts.models, 'town');
    const town = scopedImport(directoryService(gateway.parts as never), scope);
    const file = {
      ...buildListFile('mail,name\nnew@example.org,New\nnew@unknown.example,New'),
      seats: true,
      confirmed: true,
    };
    await assert.rejects(town.preview(file), /whole gateway/);
    await assert.rejects(town.import(file, gateway.asActor('cli')), /whole gateway/);
    const { rows, list } = await town.import({ ...file, forRules: false }, gateway.asActor('cli'));
    assert.equal(list, '');
    assert.deepEqual(
      rows.map(({ seat }) => seat),
      ['external', 'external'],
    );
    assert.equal(getName('new@example.org'), undefined);
  });

  it('is recorded in parts if it is large, and is completed after an interruption', async () => {
    const count = 3000;
    const aliases = (n: number): string =>
      Array.from({ length: 15 }, (_, i) => `${i}${'x'.repeat(190)}${n}`).join('|');
    const text = `mail;uid\n${Array.from({ length: count }, (_, n) => `u${n}@customer.example;${aliases(n)}`).join('\n')}`;
    const { ledger, models } = gateway.parts;
    let appends = 0;
    const append: typeof ledger.append = (...call) =>
      ++appends > 2
        ? Promise.reject(Object.assign(new Error('no majority'), { code: 'no-quorum' }))
        : ledger.append(...call);
    const failing = { ...gateway.parts, ledger: { ...ledger, append } };
    await assert.rejects(
      importFile(failing, buildListFile(text, 'large'), commit()),
      /Only part of the file.*no majority/,
    );
    const { added, sizeBefore, rows, rowCount } = await importFile(
      gateway.parts,
      buildListFile(text, 'large'),
      commit(),
    );
    assert.ok(sizeBefore > 0);
    assert.equal(sizeBefore + added.count, count);
    assert.equal(rows.length, 5);
    assert.equal(rowCount, count);
    assert.equal(models.directory.list('large')?.entries.size, count);
    await importFile(gateway.parts, buildListFile('mail\nlast@customer.example', 'large'), commit(true));
    assert.deepEqual([...(models.directory.list('large')?.entries.keys() ?? [])], ['last@customer.example']);
  });
});
