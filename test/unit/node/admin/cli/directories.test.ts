/** `sealgate directories change` and `preview`, with a stand-in for the gateway: what they send, and what they advise. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { type DirectorySettings, directorySchema, type HaltReason } from '#domain/users/directories.ts';
import type { Command, CommandContext } from '#node/admin/cli/command.ts';
import { directoriesChange } from '#node/admin/cli/directory-settings-commands.ts';
import { directoriesPreview } from '#node/admin/cli/directory-sync-commands.ts';
import { peopleShow } from '#node/admin/cli/person-command.ts';

const OFFICE = directorySchema.parse({
  name: 'office',
  servers: ['ldaps://dc1.example.org'],
  seats: { groups: ['Staff'], takesOver: true },
});

async function run(command: Command, options: object, { isStarted = true, answer = {} } = {}) {
  let sent: DirectorySettings | undefined;
  let said = '';
  const context = {
    words: ['office'],
    options: { reason: 'a test', ...options },
    admin: {
      query: async () => [{ settings: OFFICE, isStarted }],
      async change(_path: string, request: { settings?: DirectorySettings }) {
        sent = request.settings;
        return answer;
      },
    },
    print(_value: unknown, lines: readonly string[]) {
      said = lines.join('\n');
    },
  };
  await command.run(context as unknown as CommandContext);
  return { seats: sent?.seats, said };
}

it('keeps --take-over when the groups with seats change, until --no-take-over', async () => {
  const other = await run(directoriesChange, { seats: 'Staff,Board' });
  assert.deepEqual(other.seats, { groups: ['Staff', 'Board'], takesOver: true });
  const ended = await run(directoriesChange, { 'no-take-over': true });
  assert.deepEqual(ended.seats, { groups: ['Staff'], takesOver: false });
  await assert.rejects(run(directoriesChange, { 'take-over': true, 'no-take-over': true }), /not both/);
});

it('says when a change has stopped the readings', async () => {
  const stopped = await run(directoriesChange, { seats: 'Board' }, { isStarted: false });
  assert.match(stopped.said, /not read until you confirm: sealgate directories sync office --yes/);
  assert.doesNotMatch((await run(directoriesChange, { every: '15' })).said, /confirm/);
});

it('names the limit of a number', async () => {
  await assert.rejects(run(directoriesChange, { every: '1' }), { message: '--every: at least 5' });
  await assert.rejects(run(directoriesChange, { vanish: '101' }), { message: '--vanish: at most 100' });
});

it('advises to change a rule that nobody would meet, before it says how to confirm', async () => {
  const none = { count: 0, first: [] };
  const people = {
    ...{ list: 'people', kind: 'people', size: 0, sizeBefore: 0, sample: null, withoutAddress: 0 },
    ...{ added: none, changed: none, gone: none, losing: none, problems: none },
    ...{ attributes: [], leftOut: [], idleRules: [], circles: [] },
  };
  const preview = async (what: HaltReason['what']): Promise<string> => {
    const answer = { people, notAsked: [], halts: [{ what, name: 'Board', before: 9, after: 0 }] };
    return (await run(directoriesPreview, {}, { answer })).said;
  };
  assert.match(await preview('rule'), /Change the rule first.*\n.*sync office --yes/);
  assert.doesNotMatch(await preview('group'), /Change the rule/);
});

it('says in words what rules ask about a person', async () => {
  const rules = [
    { rule: 'A', condition: { group: { of: 'sender', is: ['Board', 'HR'] } }, answer: 'always' },
    {
      rule: 'B',
      condition: { attribute: { of: 'recipient', name: 'title', matches: 'Dr*' } },
      answer: 'never',
    },
  ];
  let said: readonly string[] = [];
  await peopleShow.run({
    words: ['jo@example.org'],
    admin: { query: async () => ({ attributes: {}, groups: [], ways: [], sources: [], rules }) },
    print(_value: unknown, lines: readonly string[]) {
      said = lines;
    },
  } as unknown as CommandContext);
  assert.deepEqual(said.slice(-2), [
    'rule A: the sender is in the group Board or HR: yes',
    'rule B: title of the recipient is Dr*: no',
  ]);
});
