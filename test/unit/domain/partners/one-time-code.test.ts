/** The limits that make a short secret safe. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import {
  codeCooldownMs,
  type OneTimeCodeCommand,
  oneTimeCodeDecider,
} from '#domain/partners/one-time-code.ts';
import { normalizePassword } from '#domain/partners/pdf/password-form.ts';

const START = 1_800_000_000_000;

/** Runs commands against one recipient's codes, and keeps their state. */
function createRecipient() {
  let state = oneTimeCodeDecider.initialState;
  /** The refusal, or the event without its prefix. */
  function run(command: OneTimeCodeCommand): string {
    const decision = oneTimeCodeDecider.decide(command, state);
    if (decision.kind === 'refused') return decision.refusal;
    state = decision.events.reduce(oneTimeCodeDecider.evolve, state);
    return decision.events.map(({ type }) => type.replace('OneTimeCode', '')).join();
  }
  return {
    state: () => state,
    issue: (id: string, afterMs = 0) => run({ type: 'IssueCode', id, at: START + afterMs }),
    enter: (id: string, isCorrect: boolean, afterMs = 0) =>
      run({ type: 'TryCode', id, isCorrect, at: START + afterMs }),
    tryPassword: (isCorrect: boolean) => run({ type: 'TryShortPassword', isCorrect, at: START }),
  };
}

describe('a one-time code', () => {
  it('works once, for ten minutes, and only after it was issued', () => {
    const { issue, enter } = createRecipient();
    assert.equal(enter('', true), 'expired');
    issue('a');
    assert.equal(enter('a', true, 10 * MINUTE_MS), 'expired');
    assert.equal(enter('a', true, 10 * MINUTE_MS - 1), 'Accepted');
    assert.equal(enter('a', true), 'expired');
    assert.equal(enter('', true), 'expired');
  });

  it('stays the same when it is sent again, and still expires after five wrong guesses', () => {
    const { issue, enter, state } = createRecipient();
    issue('a');
    for (let i = 0; i < 4; i++) assert.equal(enter('a', false), 'Rejected');
    issue('b');
    assert.equal(state().id, 'a');
    assert.equal(enter('a', false), 'Rejected');
    assert.equal(enter('a', true), 'expired');
    issue('c');
    assert.equal(enter('a', true), 'expired');
    assert.equal(enter('c', true), 'Accepted');
  });

  it('is sent at most five times an hour and ten times a day, until a correct code is entered', () => {
    const { issue, enter, state } = createRecipient();
    for (const hour of [0, 1]) {
      for (let i = 0; i < 5; i++) assert.equal(issue(`${hour}`, hour * HOUR_MS), 'Issued');
      assert.equal(issue('more', hour * HOUR_MS), 'too-many');
    }
    assert.equal(codeCooldownMs(state(), START + 2 * HOUR_MS), DAY_MS - 2 * HOUR_MS);
    assert.equal(enter('1', true, HOUR_MS), 'Accepted');
    assert.equal(issue('next', HOUR_MS), 'Issued');
  });
});

it('a short password stops working after a hundred wrong guesses', () => {
  const { tryPassword } = createRecipient();
  for (let i = 0; i < 100; i++) assert.equal(tryPassword(false), 'Rejected');
  assert.equal(tryPassword(true), 'expired');
});

it('ignores the spaces, hyphens and invisible characters in a code pasted on a phone', () => {
  for (const text of ['1234 5678', ' 1234\u00a05678\n', '\u202a1234-5678\u202c', '1234\t5678'])
    assert.equal(normalizePassword(text, true), '12345678', JSON.stringify(text));
});
