/** Comparing a draft reveals which messages contain its words, so it needs approval under content protection. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { comparisonExposure } from '#node/admin/features/policy/decisions/comparison-exposure.ts';

const { when } = comparisonExposure as unknown as {
  when(request: object, services: object): Promise<boolean>;
};

const createRuleSet = (name: string, terms: string[]) => ({
  lists: { terms },
  rules: [{ name, when: { all: [{ content: { words: ['list:terms'], unreadable: 'match' } }] } }],
});
const exposes = (published: object, draft: object): Promise<boolean> =>
  when({}, { policy: { state: async () => ({ published: { book: published }, draft: { book: draft } }) } });

it('a comparison exposes content if the draft searches for something new', async () => {
  assert.equal(await exposes({ rules: [] }, createRuleSet('Health', ['biopsy'])), true);
  assert.equal(await exposes(createRuleSet('Health', ['biopsy']), createRuleSet('Health', ['merger'])), true);
  assert.equal(
    await exposes(createRuleSet('Health', ['biopsy']), createRuleSet('Renamed', ['biopsy'])),
    false,
  );
});
