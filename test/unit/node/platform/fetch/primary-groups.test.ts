/** The primary group of Unix accounts. Active Directory's is tested with Samba. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { withPrimaryGroups } from '#node/platform/fetch/primary-groups.ts';

const entry = (name: string, number: number) => ({
  dn: `cn=${name},o=x`,
  attributes: { uid: [Buffer.from(name)], gidnumber: [Buffer.from(String(number))] },
});

it("a Unix account is in the group of its gidNumber, unless that group merely has the account's name", async () => {
  const groups = [entry('staff', 500), entry('jo', 1001)];
  for (const otherCount of [0, 100, 2000]) {
    const otherAccounts = Array.from({ length: otherCount }, (_, n) => entry(`p${n}`, 2000 + n));
    let queryCount = 0;
    const result = await withPrimaryGroups(
      [...otherAccounts, entry('ann', 500), entry('jo', 1001)],
      async (filter) => {
        queryCount += 1;
        const entries = groups.filter(({ attributes }) =>
          new RegExp(`=(\\*|${attributes.gidnumber})\\)`).test(filter),
        );
        return { kind: 'ok', entries };
      },
    );
    const memberships =
      result.kind === 'ok'
        ? result.entries.flatMap(({ dn, attributes }) =>
            (attributes.memberof ?? []).map((group) => `${dn} ${group}`),
          )
        : result;
    assert.deepEqual(memberships, ['cn=ann,o=x cn=staff,o=x']);
    assert.ok(queryCount <= 3);
  }
});

it('returns the users if the bind account cannot see the groups, but fails if the group query times out', async () => {
  const entries = [entry('ann', 500)];
  // LDAP result code 32 is noSuchObject.
  const hidden = await withPrimaryGroups(entries, async () => ({ kind: 'failed', detail: '', code: '32' }));
  assert.deepEqual(hidden, { kind: 'ok', entries });
  assert.equal(
    (await withPrimaryGroups(entries, async () => ({ kind: 'timeout', detail: '' }))).kind,
    'timeout',
  );
});
