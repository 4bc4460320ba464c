/** The primary group of accounts of Unix; that of Active Directory is tried with Samba. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { withPrimaryGroups } from '#node/platform/fetch/primary-groups.ts';

const entry = (name: string, number: number) => ({
  dn: `cn=${name},o=x`,
  attributes: { uid: [Buffer.from(name)], gidnumber: [Buffer.from(String(number))] },
});

it('an account of Unix is in the group of its gidNumber, unless that only has its name', async () => {
  const groups = [entry('staff', 500), entry('jo', 1001)];
  for (const others of [0, 100, 2000]) {
    const more = Array.from({ length: others }, (_, n) => entry(`p${n}`, 2000 + n));
    let questions = 0;
    const end = await withPrimaryGroups([...more, entry('ann', 500), entry('jo', 1001)], async (filter) => {
      questions += 1;
      const entries = groups.filter(({ attributes }) =>
        new RegExp(`=(\\*|${attributes.gidnumber})\\)`).test(filter),
      );
      return { kind: 'ok', entries };
    });
    const found =
      end.kind === 'ok'
        ? end.entries.flatMap(({ dn, attributes }) =>
            (attributes.memberof ?? []).map((group) => `${dn} ${group}`),
          )
        : end;
    assert.deepEqual(found, ['cn=ann,o=x cn=staff,o=x']);
    assert.ok(questions <= 3);
  }
});

it('people are read by a user who sees no groups, but not while the directory is silent about them', async () => {
  const entries = [entry('ann', 500)];
  const hidden = await withPrimaryGroups(entries, async () => ({ kind: 'failed', detail: '', code: '32' }));
  assert.deepEqual(hidden, { kind: 'ok', entries });
  assert.equal(
    (await withPrimaryGroups(entries, async () => ({ kind: 'timeout', detail: '' }))).kind,
    'timeout',
  );
});
