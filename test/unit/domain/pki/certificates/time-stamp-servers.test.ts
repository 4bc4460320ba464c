/** Adding, changing and removing timestamp servers. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type TimeStampCommand,
  type TimeStampServers,
  timeStampDecider,
} from '#domain/pki/certificates/time-stamp-servers.ts';

const url = 'https://time.example/tsa';
const credentials = { name: 'us', password: 'a token' };
type SetServer = Extract<TimeStampCommand, { type: 'SetTimeStampServer' }>;
const set = (fields: Partial<SetServer> = {}): SetServer => ({
  type: 'SetTimeStampServer',
  url,
  user: null,
  policy: null,
  trusted: [],
  at: 1,
  ...fields,
});

function stateAfter(...commands: readonly TimeStampCommand[]): TimeStampServers {
  let state = timeStampDecider.initialState;
  for (const command of commands) {
    const decision = timeStampDecider.decide(command, state);
    assert.ok(decision.kind === 'accepted', JSON.stringify(decision));
    for (const event of decision.events) state = timeStampDecider.evolve(state, event);
  }
  return state;
}
const refusal = (state: TimeStampServers, command: TimeStampCommand): string => {
  const decision = timeStampDecider.decide(command, state);
  return decision.kind === 'refused' ? decision.refusal : 'accepted';
};

describe('a timestamp server', () => {
  it('is recorded once if it is set twice', () => {
    assert.deepEqual(stateAfter(set()).servers, [{ url, user: null, policy: null, trusted: [] }]);
    assert.equal(stateAfter(set(), set()).version, 1);
  });

  it('keeps its position in the list when it changes', () => {
    const second = 'https://two.example/';
    const state = stateAfter(set(), set({ url: second }), set({ user: credentials, policy: '1.2.3' }));
    assert.deepEqual(
      state.servers.map((server) => [server.url, server.policy, server.user]),
      [
        [url, '1.2.3', credentials],
        [second, null, null],
      ],
    );
  });

  it('is rejected with the reason', () => {
    assert.equal(refusal(stateAfter(), set({ url: 'ftp://time.example' })), 'malformed');
    assert.equal(refusal(stateAfter(), set({ url: 'https://user:secret@time.example/' })), 'malformed');
    assert.equal(refusal(stateAfter(), set({ policy: 'best' })), 'malformed');
    assert.equal(refusal(stateAfter(), { type: 'RemoveTimeStampServer', url, at: 1 }), 'unknown');
    const five = [1, 2, 3, 4, 5].map((n) => set({ url: `https://${n}.example` }));
    assert.equal(refusal(stateAfter(...five), set()), 'too-many');
  });

  it('is removed', () => {
    assert.deepEqual(stateAfter(set(), { type: 'RemoveTimeStampServer', url, at: 2 }).servers, []);
  });
});
