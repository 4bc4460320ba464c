/** The shell completion and documentation that the Debian package installs. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, posix } from 'node:path';
import { after, describe, it } from 'node:test';
import { optionName } from '#node/admin/cli/core/command.ts';
import { loadAllCommands } from '#node/admin/cli/topics.ts';
import { bashCompletion } from '../../../../deploy/debian/completion.ts';
import { collectShippedDocs } from '../../../../deploy/debian/documentation.ts';
import { writeProvenance } from '../../../../deploy/debian/provenance.ts';
import { writeTreeFile } from '../../../../deploy/debian/tree.ts';

describe('completion in bash', () => {
  /** The completions offered at the end of each line. */
  function listCompletions(...lines: string[]): string[][] {
    const completionCommand = (line: string): string => {
      const words = ['sealgate', ...line.split(' ')];
      return `COMP_WORDS=('${words.join("' '")}'); COMP_CWORD=${words.length - 1}; _sealgate; echo "\${COMPREPLY[*]}"`;
    };
    const input = [bashCompletion(), ...lines.map(completionCommand)].join('\n');
    return execFileSync('bash', { input, encoding: 'utf8' })
      .split('\n')
      .slice(0, -1)
      .map((command) => command.split(' ').filter(Boolean));
  }

  it('offers the subcommands and options of every command', async () => {
    const commands = [...(await loadAllCommands())];
    const completions = listCompletions(...commands.flatMap(([name]) => [name, `${name} -`]));
    for (const [index, [name, { options = {}, run }]] of commands.entries()) {
      assert.ok(completions[2 * index]!.includes(name.split(' ').at(-1)!), name);
      const flags = completions[2 * index + 1]!.map((flag) => flag.replace(/^-+/, ''));
      for (const option of [...Object.keys(options).map(optionName), ...(run ? ['json'] : [])])
        assert.ok(flags.includes(option), `${name} ${option}`);
    }
  });

  it('offers choices, and leaves other values and arguments to the shell', () => {
    const completionsByLine = {
      sta: ['start', 'stats', 'status'],
      'audit history ke': ['key'],
      'apply -f ': [],
      'domains add x --j': ['--json'],
      'domains add ': [],
      'nonsense ': [],
    };
    assert.deepEqual(listCompletions(...Object.keys(completionsByLine)), Object.values(completionsByLine));
  });
});

describe('the manual in the package', () => {
  it('has every page and image that it links to', () => {
    const docs = collectShippedDocs('.');
    const links = [...docs].flatMap(([path, text]) =>
      typeof text === 'string'
        ? [...text.matchAll(/\]\((?![a-z]+:|#)([^)#\s]+)[^)\s]*\)/g)].map(([, to]) =>
            posix.join(posix.dirname(path), to!),
          )
        : [],
    );
    const shipped = new Set([...docs.keys()].flatMap((path) => [path, posix.dirname(path)]));
    assert.ok(links.includes('images/rules.png'));
    assert.deepEqual(
      links.filter((link) => !shipped.has(link)),
      [],
    );
  });
});

describe('provenance', () => {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-provenance-'));
  after(() => rmSync(folder, { recursive: true }));

  it('records the hash, and keeps SHA256SUMS in step with the files', () => {
    const source = { commit: 'c'.repeat(40), dirty: true, epochSeconds: 0, version: '1' };
    const writeWithProvenance = (name: string, text: string): void => {
      writeTreeFile(folder, name, text);
      writeProvenance([join(folder, name)], { kind: 'test', source, tools: {} });
    };
    for (const name of ['gone', 'kept', 'again']) writeWithProvenance(name, 'first');
    rmSync(join(folder, 'gone'));
    writeWithProvenance('again', 'abc');
    assert.match(
      execFileSync('sha256sum', ['--check', 'SHA256SUMS'], { cwd: folder, encoding: 'utf8' }),
      /^kept: /m,
    );
    const { subject } = JSON.parse(readFileSync(join(folder, 'again.intoto.json'), 'utf8'));
    assert.match(subject[0].digest.sha256, /^ba7816bf8f01cfea/); // FIPS 180-4, "abc".
  });
});
