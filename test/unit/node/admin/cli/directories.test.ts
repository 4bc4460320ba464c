/** The requests and advice of `sealgate directories update` and `preview`, against a stub gateway. */

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { type DirectorySettings, directorySchema, type HaltReason } from '#domain/users/directories.ts';
import { runWith } from '#test/support/node/admin/cli/run-with.ts';

const OFFICE = directorySchema.parse({
  name: 'office',
  servers: ['ldaps://dc1.example.org'],
  seats: { groups: ['Staff'], takesOver: true },
});

async function run(command: string, options: string[], { isStarted = true, response = {} } = {}) {
  let sent: DirectorySettings | undefined;
  function respond(procedure: string, request?: { settings?: DirectorySettings }) {
    if (procedure === 'directories.list') return [{ settings: OFFICE, isStarted }];
    sent = request?.settings;
    return response;
  }
  const reason = command === 'update' ? ['--reason', 'a test'] : [];
  const { text } = await runWith(respond, 'directories', command, 'office', ...reason, ...options);
  return { seats: sent?.seats, text };
}

it('keeps --take-over when the groups with seats change, until --no-take-over', async () => {
  const other = await run('update', ['--seats', 'Staff,Board']);
  assert.deepEqual(other.seats, { groups: ['Staff', 'Board'], takesOver: true });
  const turnedOff = await run('update', ['--no-take-over']);
  assert.deepEqual(turnedOff.seats, { groups: ['Staff'], takesOver: false });
  await assert.rejects(run('update', ['--take-over', '--no-take-over']), /not both/);
});

it('reports when a change has paused synchronisation', async () => {
  const paused = await run('update', ['--seats', 'Board'], { isStarted: false });
  assert.match(paused.text, /not read until you confirm: sealgate directories sync office --yes/);
  assert.doesNotMatch((await run('update', ['--every', '15'])).text, /confirm/);
});

it('rejects a numeric option that is out of range, and names the limit', async () => {
  await assert.rejects(run('update', ['--every', '1']), { message: '--every must be at least 5' });
  await assert.rejects(run('update', ['--max-removed', '101']), {
    message: '--max-removed must be at most 100',
  });
});

it('advises changing a rule that would match no one, before it explains how to confirm', async () => {
  const none = { count: 0, first: [] };
  const usersPreview = {
    list: 'people',
    kind: 'people',
    size: 0,
    sizeBefore: 0,
    sample: null,
    withoutAddress: 0,
    added: none,
    changed: none,
    gone: none,
    losing: none,
    problems: none,
    attributes: [],
    leftOut: [],
    idleRules: [],
    circles: [],
  };
  const preview = async (what: HaltReason['what']): Promise<string> => {
    const response = {
      people: usersPreview,
      notAsked: [],
      warnings: [],
      halts: [{ what, name: 'Board', before: 9, after: 0 }],
    };
    return (await run('preview', [], { response })).text;
  };
  assert.match(await preview('rule'), /Change the rule first.*\n.*sync office --yes/);
  assert.doesNotMatch(await preview('group'), /Change the rule/);
});

it("describes the rules' conditions on a user in words", async () => {
  const rules = [
    { rule: 'A', condition: { group: { of: 'sender', is: ['Board', 'HR'] } }, answer: 'always' },
    {
      rule: 'B',
      condition: { attribute: { of: 'recipient', name: 'title', matches: 'Dr*' } },
      answer: 'never',
    },
  ];
  const user = { attributes: {}, groups: [], ways: [], sources: [], rules };
  const { text } = await runWith(() => user, 'users', 'show', 'jo@example.org');
  assert.deepEqual(text.split('\n').slice(-2), [
    'rule A: the sender is in the group Board or HR: yes',
    'rule B: title of the recipient is Dr*: no',
  ]);
});
