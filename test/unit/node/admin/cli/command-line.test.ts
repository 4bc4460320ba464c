/** Finding commands, help, and compatibility with released versions. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { resolveCommand } from '#node/admin/cli/command-line.ts';
import { parseArguments } from '#node/admin/cli/parse.ts';
import { TOPICS } from '#node/admin/cli/topics.ts';
import { cli, expectSuccess } from '#test/support/node/admin/cli/cli-run.ts';

const sealgate = cli();

async function parse(...args: string[]) {
  const { commands, name, argv } = await resolveCommand(args);
  const command = commands.get(name);
  assert.ok(command, args.join(' '));
  return { name, ...parseArguments(name, command, argv) };
}

describe('released commands', () => {
  /** Each row is a command and its flags; `=` marks a flag that takes a value. `*` has the global flags. */
  const rows = readFileSync(new URL('released-commands.tsv', import.meta.url), 'utf8')
    .split('\n')
    .filter(Boolean)
    .map((row) => row.split('\t'));

  it('still parse, with all their flags', async () => {
    assert.ok(rows.length > 300);
    for (const [released = '', flags = ''] of rows) {
      const { commands, name, argv } = await resolveCommand(
        released === '*' ? ['status'] : released.split(' '),
      );
      const command = commands.get(name);
      assert.ok(command, released);
      assert.deepEqual(argv, [], released);
      const args = Object.values(command.args ?? {}).map(() => 'x');
      const words = flags
        .split(' ')
        .filter(Boolean)
        .flatMap((flag) => (flag.endsWith('=') ? [flag.slice(0, -1), 'x'] : [flag]));
      assert.doesNotThrow(() => parseArguments(name, command, [...args, ...words]), released);
    }
  });

  it('accept renamed values under both names', async () => {
    const readFilter = async (state: string) => (await parse('trace', '--state', state)).readInput().state;
    assert.deepEqual(await readFilter('quarantined'), { status: 'quarantined' });
    assert.deepEqual(await readFilter('held'), { state: 'held' });
    for (const check of ['users', 'people'])
      assert.equal((await parse('domains', 'recipients', 'example.org', check)).readInput().check, 'people');
  });

  it('are all in `sealgate help`', async () => {
    const listing = await expectSuccess(sealgate('help'));
    for (const [released] of rows.filter(([name]) => name !== '*'))
      assert.match(listing, new RegExp(`^sealgate ${released}(?: [^a-z]|$| \\S+\\|)`, 'm'));
  });

  it('pass a former flag to the renamed option', async () => {
    const { name, readInput } = await parse('queue', 'release', 'a', '--past-rule', '--reason', 'checked');
    assert.equal(name, 'quarantine release');
    assert.deepEqual(readInput(), { holdIds: ['a'], skipRule: true, reason: 'checked' });
  });
});

describe('help', () => {
  it('fits one screen, and lists every topic but no former name', async () => {
    const text = await expectSuccess(sealgate('--help'));
    const lines = text.trimEnd().split('\n');
    assert.ok(lines.length <= 40 && lines.every((line) => line.length <= 100), text);
    for (const topic of TOPICS.keys()) assert.ok(text.includes(`  ${topic} `), topic);
    assert.doesNotMatch(text, / {2}(people|authorities) /);
  });

  it('has an example for each topic, which parses', async () => {
    for (const [topic, { example }] of TOPICS) {
      assert.ok(
        (await expectSuccess(sealgate(topic, '--help'))).includes(`Example:\n  sealgate ${example}`),
        topic,
      );
      await parse(...(example.match(/"[^"]*"|\S+/g) ?? []));
    }
  });
});

describe('parsing', () => {
  it('suggests the nearest topic, command or option', async () => {
    for (const [words, suggestion] of [
      [['usres'], 'users'],
      [['quarantine', 'relase'], 'release'],
      [['users', '--serch', 'x'], '--search'],
    ] as const) {
      const { code, err } = await sealgate(...words);
      assert.equal(code, 2);
      assert.ok(err.includes(`Did you mean ${suggestion}?`), err);
    }
  });

  it('suggests no topic for an option that comes first', async () =>
    assert.doesNotMatch((await sealgate('--config', 'x')).err, /Did you mean/));

  it("accepts `list` as an alias for a topic's default command", async () => {
    for (const [topic, name] of [
      ['users', 'users list'],
      ['people', 'users list'],
      ['cluster', 'cluster status'],
      ['webmail', 'webmail accounts'],
      ['trace', 'trace'],
    ] as const)
      assert.equal((await parse(topic, 'list')).name, name);
  });

  it('does not take an option as the value of the one before it', async () => {
    await assert.rejects(parse('cluster', 'leave', '--reason', '--dry-run'), /--reason requires a value/);
  });
});
