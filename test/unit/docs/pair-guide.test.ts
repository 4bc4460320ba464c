/** The number and syntax of the commands in the high-availability guide. test/cluster/pair-guide.test.ts runs them. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parse } from 'yaml';
import { partialAnswersSchema } from '#domain/admin/setup/first-run.ts';
import { parseArguments } from '#node/admin/cli/parse.ts';
import { loadAllCommands } from '#node/admin/cli/topics.ts';
import { parseGuide, readGuide } from '#test/support/cluster/guide-commands.ts';

const GUIDE = readGuide('docs/guides/high-availability.md');
/** The steps before the guide's commands: reading the first password from the journal, and copying the certificate to the machine. */
const PREPARATIONS = 2;

describe('the guide to a highly available pair', () => {
  it('takes at most ten commands, one on each line, and ends with a failover drill', () => {
    assert.ok(GUIDE.length + PREPARATIONS <= 10, `${GUIDE.length} commands`);
    for (const { text } of GUIDE) assert.doesNotMatch(text.split('\n')[0], /[;&|]/);
    assert.equal(GUIDE.at(-1)?.text, 'sealgate cluster drill');
  });

  it('has valid answers and commands', async () => {
    const [answers, ...others] = GUIDE.map(({ text }) => text);
    partialAnswersSchema.parse(parse(answers.split('\n').slice(1, -1).join('\n')));
    const commands = await loadAllCommands();
    for (const text of others) {
      const [program, topic, action, ...args] = text.split(' ');
      const name = `${topic} ${action}`;
      assert.equal(program, 'sealgate');
      parseArguments(name, commands.get(name) ?? assert.fail(name), args).readInput();
    }
  });
});

describe('the reader of guides', () => {
  const block = (script: string): string => `\n\n\`\`\`sh\n${script}\n\`\`\`\n`;

  it('returns each command once per machine, with its continuation lines and here-documents', () => {
    const markdown = `## Step\n\nOn each gateway:${block('# A comment\na \\\n  b\ncat <<END\nc\nEND')}`;
    assert.deepEqual(
      parseGuide(markdown).map(({ section, machine, text }) => [section, machine, text]),
      ['gateway-1', 'gateway-2'].flatMap((machine) => [
        ['Step', machine, 'a \\\n  b'],
        ['Step', machine, 'cat <<END\nc\nEND'],
      ]),
    );
  });

  it('rejects commands without a machine', () => {
    assert.throws(() => parseGuide(`On gateway 1.\n\nRun:${block('a')}`), /names no machine/);
  });
});
