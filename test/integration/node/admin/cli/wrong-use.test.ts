/** The command line without a gateway: wrong use, nobody at home, and the real program's exit code. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { noGateway } from '#node/admin/cli/admin-client.ts';
import { layoutOf } from '#node/platform/config/layout.ts';
import { cli } from '../../../../support/node/admin/cli/cli-run.ts';
import { PROGRAM } from '../../../../support/program.ts';

let folder: string;
before(() => {
  folder = mkdtempSync(join(tmpdir(), 'sealgate-cli-'));
});
after(() => rmSync(folder, { recursive: true, force: true }));

describe('wrong use ends with 2 and says what is right', () => {
  for (const [words, text] of [
    [['no-such-word'], /no such command/],
    [['queue', 'eat'], /eat: not understood/],
    [['queue', 'retry', 'one', 'two'], /two: not understood/],
    [['status', '--no-such-option'], /no-such-option[\s\S]*sealgate status/],
    [['queue', 'resume'], /an id is needed[\s\S]*sealgate queue resume ID/],
    [['queue', 'retry'], /an id is needed[\s\S]*sealgate queue retry ID/],
    [['queue', 'delete', 'x'], /--reason is needed/],
    [['queue', 'release'], /held mail is needed/],
    [['queue', 'drop', 'x'], /--reason is needed/],
    [['certs', 'show'], /an id is needed/],
    [['certs', 'import'], /a file is needed/],
    [['certs', 'export', 'x'], /--out is needed/],
    [['certs', 'export', 'x', '--out', '/no-such-folder/x.pem'], /there is no folder \/no-such-folder/],
    [['certs', 'trust', 'x'], /--reason is needed/],
    [['certs', 'crl'], /--out is needed/],
    [['keys', 'create'], /an address or a domain is needed/],
    [['policy', 'draft'], /a file is needed/],
    [['policy', 'publish'], /--reason is needed/],
    [['policy', 'explain', '--recipient', 'bob@partner.example'], /--sender is needed/],
    [['policy', 'explain', '--mail', 'x.eml', '--subject', 'x'], /--subject: with --mail the file says it/],
    [
      ['webmail', 'accunts'],
      /sealgate webmail accunts: there is no such command\. See: sealgate webmail --help/,
    ],
    [['webmail', 'accounts', '--state', 'new'], /--state is one of invited, waiting, in-use, closed/],
    [['webmail', 'history'], /the address of the partner is needed/],
    [['webmail', 'reset-password', 'x@partner.example'], /--reason is needed/],
    [['webmail', 'close', 'x@partner.example'], /--reason is needed/],
    [['webmail', 'recall', 'gw.1.a', '--reason', 'x'], /the id of a mail and the address of the partner/],
    [['webmail', 'add', 'dmz'], /a name and the token are needed/],
    [['webmail', 'remove'], /the name of a webmail server is needed/],
    [['audit', 'export'], /a file is needed/],
    [['audit', 'verify'], /a file is needed/],
    [['audit', 'diff'], /--from is needed/],
    [['audit', 'state', '--at', 'yesterday'], /neither a position nor a time/],
    [['audit', 'state', '--at', '2026-13-40'], /neither a position nor a time/],
    [['audit', 'diff', '--from', '2026-11-23', '--to', '2026-11-22'], /--to is before --from/],
    [['domains', 'add'], /a mail domain is needed/],
    [['people', 'enroll', 'alice@example.org'], /--name is needed/],
    [['operators', 'add', 'otto', '--name', 'Otto'], /--roles is needed/],
  ] as const) {
    it(words.join(' '), async () => {
      const end = await cli('--data', folder)(...words);
      assert.equal(end.code, 2, end.err);
      assert.match(end.err, text);
      assert.equal(end.out, '');
    });
  }
});

describe('a choice between words', () => {
  it('is a word of the command, as its usage says', async () => {
    for (const words of [
      ['domains', 'recipients', 'example.org', 'none'],
      ['certs', 'tags', 'partner.example', 'none', '--reason', 'test'],
      ['certs', 'tags', 'partner.example', '+', '--reason', 'test'],
    ]) {
      const end = await cli('--data', folder)(...words);
      assert.equal(end.code, 1, words.join(' '));
      assert.match(end.err, /No gateway answers/);
    }
  });
});

describe('a text file in a code page', () => {
  it('is refused with its line by every command that takes one; only a password may be in one', async () => {
    const file = join(folder, 'ansi.yaml');
    writeFileSync(file, Buffer.from('a: 1\nname: Gehälter\n', 'latin1'));
    for (const words of [
      ['policy', 'draft', file],
      ['pdf', 'set-template', file, '--domain', 'example.org'],
      ['pdf', 'set-policy', file],
    ]) {
      const end = await cli('--data', folder)(...words);
      assert.equal(end.code, 1, words.join(' '));
      assert.match(end.err, /ansi\.yaml:2: .*save it as UTF-8/);
    }
  });
  it('is taken when only a comment loses letters by it', async () => {
    const file = join(folder, 'comment.yaml');
    writeFileSync(file, Buffer.from('# Gehälter\na: 1\n', 'latin1'));
    assert.match((await cli('--data', folder)('policy', 'draft', file)).err, /No gateway answers/);
  });
});

describe('without a running gateway', () => {
  it('every command that asks it ends with 1 and says so', async () => {
    for (const words of [['status'], ['queue'], ['trace'], ['certs'], ['audit'], ['people'], ['operators']]) {
      const end = await cli('--data', folder)(...words);
      assert.equal(end.code, 1, words.join(' '));
      assert.match(end.err, /No gateway answers in .*sealgate-cli-/);
    }
  });
  it("says so when the gateway is another user's", {
    skip: process.getuid?.() !== 0 && 'needs root, to become another user',
  }, () => {
    process.seteuid?.('nobody');
    try {
      assert.match(noGateway(layoutOf(folder)).message, /This user may not open .*sudo sealgate/);
    } finally {
      process.seteuid?.(0);
    }
  });
  it('a word that is one of several is taken like any other', async () => {
    for (const words of [
      ['domains', 'recipients', 'example.net', 'people'],
      ['domains', 'recipients', 'example.net', 'mail-server'],
      ['certs', 'tags', 'partner.example', 'none', '--reason', 'each is somebody else'],
      ['certs', 'tags', 'partner.example', '-', '--reason', 'their mark'],
    ]) {
      const end = await cli('--data', folder)(...words);
      assert.equal(end.code, 1, `${words.join(' ')}: ${end.err}`);
      assert.match(end.err, /No gateway answers/);
    }
  });
  it('so do those that ask the ledger', async () => {
    for (const words of [
      ['audit', 'state'],
      ['audit', 'key'],
      ['audit', 'export', join(folder, 'log')],
    ]) {
      const end = await cli('--data', folder)(...words);
      assert.equal(end.code, 1, words.join(' '));
      assert.match(end.err, /No gateway answers/);
    }
  });
  it('a file that is not there ends with 1', async () => {
    const end = await cli('--data', folder)('audit', 'verify', join(folder, 'none'));
    assert.equal(end.code, 1);
    assert.match(end.err, /none: there is no such file or folder/);
  });
});

describe('the program', () => {
  const run = (...words: string[]) => spawnSync(process.execPath, [PROGRAM, ...words], { encoding: 'utf8' });
  it('says what begins with a word, also where the word alone starts a process', () => {
    for (const [words, expected, other] of [
      [
        ['webmail', '--help'],
        /^sealgate webmail\n {4}runs .*\n(?:.*\n)*sealgate webmail accounts/,
        /sealgate pdf/,
      ],
      [['webmail', 'close', '--help'], /^sealgate webmail close PARTNER/, /webmail accounts/],
      [['start', '-h'], /^sealgate start/, /sealgate run/],
    ] as const) {
      const end = run(...words);
      assert.equal(end.status, 0, end.stderr);
      assert.match(end.stdout, expected);
      assert.doesNotMatch(end.stdout, other);
    }
  });
  it('starts no process with an option that it does not know, nor a webmail server without its settings', () => {
    const gatewayOnly = join(folder, 'gateway-only.yaml');
    writeFileSync(gatewayOnly, 'hostname: gateway.example.org\n');
    for (const [words, expected] of [
      [['webmail', '--confg', 'x'], /'--confg'[\s\S]*sealgate webmail \[--config FILE\]/],
      [['start', '--confg', 'x'], /'--confg'[\s\S]*sealgate start/],
      [['webmail', '--config', gatewayOnly], /there is no 'webmail' in it/],
    ] as const) {
      const end = run(...words);
      assert.equal(end.status, 2, end.stderr);
      assert.match(end.stderr, expected);
      assert.doesNotMatch(end.stderr, / at /);
    }
  });
  it('prints help with every command, and ends with 0', () => {
    const end = run('help');
    assert.equal(end.status, 0);
    for (const word of ['start', 'certs crl', 'queue release', 'audit diff', 'policy explain', 'domains add'])
      assert.match(end.stdout, new RegExp(`sealgate ${word}`));
  });
  it('has every command that the pages in docs/ write down', () => {
    const known = run('help').stdout.split('\n');
    const written = globSync('docs/**/*.md').flatMap(
      (page) => readFileSync(page, 'utf8').match(/^ *sealgate [a-z].*$/gm) ?? [],
    );
    assert.ok(written.length > 80);
    const everywhere = known.slice(known.indexOf('With every command:')).join('\n');
    for (const line of written) {
      const [word = '', second = ''] = line.trim().split(' ').slice(1);
      const begins = (words: string) =>
        known.find((h) => new RegExp(`^sealgate ${words}(?:$| [^a-z])`).test(h)) ??
        known.find((h) => h.startsWith(`sealgate ${words} `));
      const usage = (/^[a-z]/.test(second) && begins(`${word} ${second}`)) || begins(word);
      assert.ok(usage, line);
      for (const [, option = ''] of line.matchAll(/ --([a-z-]+)/g))
        assert.ok(`${usage}\n${everywhere}`.includes(`--${option}`), line);
    }
  });
  it('ends with 2 for an unknown word', () => assert.equal(run('frobnicate').status, 2));
  it('ends with 2 and names the place when the settings are wrong', () => {
    const end = run('status', '--config', join(folder, 'no.yaml'));
    assert.equal(end.status, 2, end.stderr);
    assert.match(end.stderr, /no\.yaml/);
  });
});
