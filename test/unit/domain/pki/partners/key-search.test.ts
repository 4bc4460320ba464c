/** Choosing the sources of a key lookup. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  DEFAULT_KEY_SEARCH,
  keySearchSchema,
  keySearchSetting,
  selectKeySources,
} from '#domain/pki/partners/key-search.ts';

const directory = {
  kind: 'ldap',
  name: 'Directory',
  server: 'ldap://d.example',
  addresses: ['.gov.example'],
};
const search = keySearchSchema.parse({
  sources: [directory, { kind: 'wkd', name: 'WKD' }],
  never: ['secret.gov.example', 'boss@partner.example'],
});
const configure = (settings: unknown) => {
  const command = { value: settings as typeof search, at: 1 };
  return keySearchSetting.decide(command, DEFAULT_KEY_SEARCH);
};

describe('the sources of a key lookup', () => {
  const sourceNames = (address: string, methods: ('smime' | 'openpgp')[] = ['smime', 'openpgp']) =>
    selectKeySources(search, address, methods).map(({ name }) => name);

  it('are those that may know the address and serve that kind of key, in order', () => {
    assert.deepEqual(sourceNames('ann@tax.gov.example'), ['Directory', 'WKD']);
    assert.deepEqual(sourceNames('ann@tax.gov.example', ['smime']), ['Directory']);
    assert.deepEqual(sourceNames('bob@partner.example'), ['WKD']);
    assert.deepEqual(sourceNames('bob@partner.example', ['smime']), []);
  });

  it('are empty for addresses marked as private, and until sources are configured', () => {
    assert.deepEqual(sourceNames('ann@secret.gov.example'), []);
    assert.deepEqual(sourceNames('Boss@Partner.example'), []);
    assert.deepEqual(selectKeySources(DEFAULT_KEY_SEARCH, 'bob@partner.example', ['smime', 'openpgp']), []);
  });
});

describe('a list of key servers', () => {
  it('is rejected with duplicate names, a path after a server, or a pattern that can never match', () => {
    const duplicateNames = { sources: [directory, { ...directory, name: 'directory' }] };
    assert.deepEqual(configure(duplicateNames), { kind: 'refused', refusal: 'two-of-one-name' });
    for (const invalid of [
      { server: 'ldap://d.example/o=x' },
      { server: 'd.example' },
      { addresses: ['a@b@c'] },
    ])
      assert.deepEqual(configure({ sources: [{ ...directory, ...invalid }] }), {
        kind: 'refused',
        refusal: 'malformed',
      });
  });

  it('is recorded once', () => {
    const decision = configure(search);
    assert.ok(decision.kind === 'accepted');
    assert.equal(decision.events.length, 1);
    const repeated = keySearchSetting.decide({ value: search, at: 2 }, search);
    assert.deepEqual(repeated, { kind: 'accepted', events: [] });
  });
});
