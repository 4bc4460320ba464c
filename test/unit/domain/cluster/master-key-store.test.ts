/** What the gateways' tokens have reported, and what the security officers must do as a result. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  findStaleTokenTrust,
  findUnmetTokenPrerequisites,
  type GatewayToken,
} from '#domain/cluster/master-key-store.ts';

const gatewayToken = (node: string, trusts: readonly string[], device = node): GatewayToken => ({
  node,
  token: `pkcs11:serial=${device}`,
  wrappingKey: `key-of-${device}`,
  trusts,
});

describe('trust in the token of a removed gateway', () => {
  it('must be withdrawn wherever it was granted', () => {
    const tokens = [gatewayToken('a', ['b', 'c']), gatewayToken('b', ['a']), gatewayToken('c', ['a', 'b'])];
    assert.deepEqual(findStaleTokenTrust({ tokens }, ['a', 'b', 'c']), []);
    assert.deepEqual(findStaleTokenTrust({ tokens }, ['a', 'b']), [{ node: 'a', peer: tokens[2] }]);
  });

  it('stays if that token now serves another gateway', () => {
    const tokens = [
      gatewayToken('a', ['c', 'new']),
      gatewayToken('c', ['a']),
      gatewayToken('new', ['a'], 'c'),
    ];
    assert.deepEqual(findStaleTokenTrust({ tokens }, ['a', 'new']), []);
  });
});

describe('before the cluster key moves into tokens', () => {
  it('gateways that share a device need no trust, but a copy of the device does', () => {
    const tokens = [gatewayToken('a', [], 'net'), gatewayToken('b', [], 'net')];
    assert.deepEqual(findUnmetTokenPrerequisites({ tokens }, ['a', 'b']), []);
    const copy = { ...gatewayToken('b', ['a'], 'net'), token: 'pkcs11:serial=copy' };
    assert.deepEqual(findUnmetTokenPrerequisites({ tokens: [tokens[0]!, copy] }, ['a', 'b']), [
      { node: 'a', missing: 'trust', peer: 'b' },
    ]);
  });

  it('a token that would expose the key is reported for its missing mechanism, and not for missing trust', () => {
    const lacks = { to: 'seal', mechanism: 'CKA_WRAP_WITH_TRUSTED' } as const;
    const tokens = [gatewayToken('a', []), { ...gatewayToken('b', []), lacks }];
    assert.deepEqual(findUnmetTokenPrerequisites({ tokens }, ['a', 'b']), [
      { node: 'b', missing: 'mechanism', mechanism: lacks.mechanism },
    ]);
  });

  it('a token that cannot share a key is acceptable only while it is the only one', () => {
    const tokens = [
      { ...gatewayToken('a', ['b']), lacks: { to: 'share', mechanism: 'CKM_X' } } as const,
      gatewayToken('b', ['a']),
    ];
    assert.deepEqual(findUnmetTokenPrerequisites({ tokens }, ['a']), []);
    assert.deepEqual(findUnmetTokenPrerequisites({ tokens }, ['a', 'b']), [
      { node: 'a', missing: 'mechanism', mechanism: 'CKM_X' },
    ]);
  });
});
