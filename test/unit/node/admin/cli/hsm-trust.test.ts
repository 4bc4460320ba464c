/** Which tokens `sealgate hsm trust` offers to the security officer. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { GatewayToken } from '#domain/cluster/master-key-store.ts';
import type { Base64Url } from '#domain/kernel/canonical-json.ts';
import type { MemberToken } from '#node/admin/cli/commands/hsm-member-tokens.ts';
import { planTrust } from '#node/admin/cli/commands/hsm-trust.ts';

const member = (name: string, facts: Partial<GatewayToken> = {}): MemberToken => ({
  node: name,
  name,
  isSelf: name === 'self',
  isBeingReplaced: false,
  token: { node: name, token: `pkcs11:token=${name}`, wrappingKey: name as Base64Url, trusts: [], ...facts },
});
const ownKey = 'self' as Base64Url;

function plan(...others: MemberToken[]) {
  const { candidates, problems } = planTrust([member('self', { trusts: ['trusted'] }), ...others]);
  return { names: candidates.map(({ name }) => name), problems };
}

describe('hsm trust', () => {
  it('offers every other token, including one that is already trusted and a copy of its own', () =>
    assert.deepEqual(plan(member('new'), member('trusted'), member('copy', { wrappingKey: ownKey })), {
      names: ['new', 'trusted', 'copy'],
      problems: [],
    }));

  it('skips a member that uses the same token as this gateway', () =>
    assert.deepEqual(plan(member('sharing', { token: 'pkcs11:token=self', wrappingKey: ownKey })), {
      names: [],
      problems: [],
    }));

  it('skips the token of a gateway that is being replaced, which may be stolen', () =>
    assert.deepEqual(plan({ ...member('old'), isBeingReplaced: true }, member('new')).names, ['new']));

  it('does not offer a token that lacks CKA_SENSITIVE, and says why', () => {
    const { names, problems } = plan(member('leaky', { lacks: { to: 'seal', mechanism: 'CKA_SENSITIVE' } }));
    assert.deepEqual(names, []);
    assert.match(problems.join(), /leaky cannot protect keys, because it lacks CKA_SENSITIVE/);
  });

  it('names a member without a token, and offers the others', () => {
    const { names, problems } = plan({ ...member('bare'), token: undefined }, member('new'));
    assert.deepEqual(names, ['new']);
    assert.match(problems.join(), /bare has not published a token/);
  });
});
