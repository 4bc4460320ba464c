/** The specification of a request to replace a member. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type Replacement, replacementDecider } from '#domain/cluster/replacement.ts';
import { accept, encodeEvent, foldStream } from '#domain/kernel/decider.ts';
import { specification } from '../specification.ts';

const { given } = specification(replacementDecider);
const replacement: Replacement = {
  node: 'gw-3-00000001',
  name: 'gw-3',
  role: 'voter',
  voters: 3,
  at: 1,
  known: ['gw-1-00000001', 'gw-2-00000001', 'gw-3-00000001'],
  withoutDrain: false,
};
const begun = { type: 'ReplacementBegun', ...replacement } as const;
const ended = { type: 'ReplacementEnded', node: replacement.node, at: 2 } as const;
const begin = { type: 'BeginReplacement', ...replacement, withoutDrain: false } as const;
const end = { type: 'EndReplacement', node: null, at: 2 } as const;

describe('a replacement', () => {
  it('is recorded with the members at its start', () => given().when(begin).records(begun));
  it('is recorded once', () =>
    given(begun)
      .when({ ...begin, at: 2 })
      .recordsNothing());
  it('is rejected while another is in progress', () =>
    given(begun)
      .when({ ...begin, node: 'gw-2-00000001', name: 'gw-2' })
      .refuses('another-replacement'));
  it('can later be changed not to wait for the messages, and keeps its initial member list', () =>
    given(begun)
      .when({ ...begin, known: [], voters: 0, withoutDrain: true, at: 2 })
      .records({ ...begun, withoutDrain: true, at: 2 }));
  it('that an older version started has no drain setting until it is requested again', () => {
    const { withoutDrain: _, ...older } = begun;
    const stored = {
      kind: 'ReplacementBegun',
      schema: 1,
      payload: encodeEvent(replacementDecider, older as never).payload,
    };
    const running = foldStream(replacementDecider, [stored]);
    assert.equal(running?.withoutDrain, null);
    assert.deepEqual(replacementDecider.decide({ ...begin, at: 2 }, running), accept({ ...begun, at: 2 }));
  });
  it('ends by completion or cancellation, after which another can start', () => {
    given(begun).when(end).records(ended);
    given(begun, ended).when(end).recordsNothing();
    given(begun)
      .when({ ...end, node: replacement.node })
      .records(ended);
    given(begun)
      .when({ ...end, node: 'gw-2-00000001' })
      .recordsNothing();
    given(begun, ended)
      .when({ ...begin, at: 3 })
      .records({ ...begun, at: 3 });
  });
});
