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
const setServer = (fields: Partial<SetServer> = {}): SetServer => ({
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
    assert.deepEqual(stateAfter(setServer()).servers, [{ url, user: null, policy: null, trusted: [] }]);
    assert.equal(stateAfter(setServer(), setServer()).version, 1);
  });

  it('keeps its position in the list when it changes', () => {
    const secondUrl = 'https://two.example/';
    const state = stateAfter(
      setServer(),
      setServer({ url: secondUrl }),
      setServer({ user: credentials, policy: '1.2.3' }),
    );
    assert.deepEqual(
      state.servers.map((server) => ({ url: server.url, policy: server.policy, user: server.user })),
      [
        { url, policy: '1.2.3', user: credentials },
        { url: secondUrl, policy: null, user: null },
      ],
    );
  });

  it('is rejected with an invalid URL or policy', () => {
    assert.equal(refusal(stateAfter(), setServer({ url: 'ftp://time.example' })), 'malformed');
    assert.equal(refusal(stateAfter(), setServer({ url: 'https://user:secret@time.example/' })), 'malformed');
    assert.equal(refusal(stateAfter(), setServer({ policy: 'best' })), 'malformed');
  });

  it('cannot be removed if it is unknown', () => {
    assert.equal(refusal(stateAfter(), { type: 'RemoveTimeStampServer', url, at: 1 }), 'unknown');
  });

  it('is rejected if five are already configured', () => {
    const fiveServers = [1, 2, 3, 4, 5].map((n) => setServer({ url: `https://${n}.example` }));
    assert.equal(refusal(stateAfter(...fiveServers), setServer()), 'too-many');
  });

  it('is no longer listed after its removal', () => {
    assert.deepEqual(stateAfter(setServer(), { type: 'RemoveTimeStampServer', url, at: 2 }).servers, []);
  });
});
