/** The command line without a gateway: usage errors, an unreachable gateway, and the exit codes of the real program. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { noGatewayError } from '#node/admin/client/admin-client.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { cli } from '#test/support/node/admin/cli/cli-run.ts';
import { PROGRAM } from '#test/support/program.ts';

let folder: string;
before(() => {
  folder = mkdtempSync(join(tmpdir(), 'sealgate-cli-'));
});
after(() => rmSync(folder, { recursive: true, force: true }));

describe('a usage error exits with 2 and shows the correct usage', () => {
  for (const [args, text] of [
    [['no-such-word'], /unknown command 'no-such-word'/],
    [['config', 'describe', 'webm'], /webm: there is no such setting/],
    [['queue', 'eat'], /unknown command 'eat'/],
    [['stop'], /unknown command 'stop'\n.*systemctl stop sealgate\n.*sealgate system run-level stopped/],
    [['restart'], /unknown command 'restart'\n.*systemctl restart sealgate\n.*sealgate system restart/],
    [['mailq'], /unknown command 'mailq'\n.*sealgate queue list/],
    [['queue', 'flush'], /unknown command 'flush'\n.*sealgate queue retry --all/],
    [['queue', 'retry', 'one', 'two'], /unexpected argument 'two'/],
    [['status', '--no-such-option'], /no-such-option[\s\S]*sealgate status/],
    [['queue', 'resume'], /ID or --domain is required[\s\S]*sealgate queue resume \(ID/],
    [['queue', 'retry'], /ID, --domain or --all is required[\s\S]*sealgate queue retry \(ID/],
    [['queue', 'delete', 'x'], /--reason is required/],
    [['queue', 'release'], /ID is required/],
    [['queue', 'drop', 'x'], /--reason is required/],
    [['certs', 'show'], /ID is required/],
    [['certs', 'import'], /FILE is required/],
    [['certs', 'export', 'x'], /--out is required/],
    [['certs', 'export', 'x', '--out', '/no-such-folder/x.pem'], /no such directory: \/no-such-folder/],
    [['certs', 'trust', 'x'], /--reason is required/],
    [['certs', 'crl'], /--out is required/],
    [['keys', 'create'], /ADDRESS\|DOMAIN is required/],
    [['policy', 'draft'], /FILE is required/],
    [['policy', 'publish'], /--reason is required/],
    [['policy', 'explain', '--recipient', 'bob@partner.example'], /--sender is required/],
    [
      ['policy', 'explain', '--mail', 'x.eml', '--subject', 'x'],
      /--subject cannot be combined with --message/,
    ],
    [
      ['webmail', 'accunts'],
      /sealgate webmail: unknown command 'accunts'\n\(Did you mean accounts\?\)\nSee: sealgate webmail --help/,
    ],
    [['webmail', 'accounts', '--state', 'new'], /--state must be one of invited, waiting, in-use, closed/],
    [['webmail', 'history'], /ADDRESS is required/],
    [['webmail', 'reset-password', 'x@partner.example'], /--reason is required/],
    [['webmail', 'close', 'x@partner.example'], /--reason is required/],
    [['webmail', 'recall', 'gw.1.a', '--reason', 'x'], /ADDRESS is required/],
    [['webmail', 'add', 'dmz'], /TOKEN is required/],
    [['webmail', 'remove'], /NAME is required/],
    [['audit', 'export'], /FILE is required/],
    [['audit', 'verify'], /FILE is required/],
    [['audit', 'diff'], /--from is required/],
    [['audit', 'state', '--at', 'yesterday'], /neither a position nor a time/],
    [['audit', 'state', '--at', '2026-13-40'], /neither a position nor a time/],
    [['audit', 'diff', '--from', '2026-11-23', '--to', '2026-11-22'], /--to is before --from/],
    [['routes', 'set-password', '--password-file', import.meta.filename], /"\*" for the smart host/],
    [['domains', 'add'], /DOMAIN is required/],
    [['people', 'enroll', 'alice@example.org'], /--name is required/],
    [['operators', 'add', 'otto', '--name', 'Otto'], /--roles is required/],
  ] as const) {
    it(`for "sealgate ${args.join(' ').replace(import.meta.filename, 'FILE')}"`, async () => {
      const result = await cli('--data', folder)(...args);
      assert.equal(result.code, 2, result.err);
      assert.match(result.err, text);
      assert.equal(result.out, '');
    });
  }
});

describe('a valid keyword argument', () => {
  it('is accepted, so the command fails only because no gateway is running', async () => {
    for (const args of [
      ['domains', 'recipients', 'example.org', 'none'],
      ['domains', 'recipients', 'example.org', 'people'],
      ['domains', 'recipients', 'example.org', 'mail-server'],
      ['certs', 'tags', 'partner.example', 'none', '--reason', 'test'],
      ['certs', 'tags', 'partner.example', '-', '--reason', 'test'],
      ['certs', 'tags', 'partner.example', '+', '--reason', 'test'],
    ]) {
      const result = await cli('--data', folder)(...args);
      assert.equal(result.code, 1, args.join(' '));
      assert.match(result.err, /No gateway is responding/);
    }
  });
});

describe('a text file in a code page', () => {
  it('is rejected with a line number by the policy and PDF commands', async () => {
    const file = join(folder, 'ansi.yaml');
    writeFileSync(file, Buffer.from('a: 1\nname: Gehälter\n', 'latin1'));
    for (const args of [
      ['policy', 'draft', file],
      ['pdf', 'set-template', file, '--domain', 'example.org'],
      ['pdf', 'set-policy', file, '--reason', 'test'],
    ]) {
      const result = await cli('--data', folder)(...args);
      assert.equal(result.code, 1, args.join(' '));
      assert.match(result.err, /ansi\.yaml:2: .*save it as UTF-8/);
    }
  });
  it('is accepted if only a comment is affected', async () => {
    const file = join(folder, 'comment.yaml');
    writeFileSync(file, Buffer.from('# Gehälter\na: 1\n', 'latin1'));
    assert.match((await cli('--data', folder)('policy', 'draft', file)).err, /No gateway is responding/);
  });
});

describe('without a running gateway', () => {
  it('every command that needs it exits with 1 and says why', async () => {
    for (const args of [
      ['status'],
      ['queue'],
      ['trace'],
      ['certs'],
      ['audit'],
      ['audit', 'state'],
      ['audit', 'key'],
      ['audit', 'export', join(folder, 'log')],
      ['people'],
      ['operators'],
    ]) {
      const result = await cli('--data', folder)(...args);
      assert.equal(result.code, 1, args.join(' '));
      assert.match(result.err, /No gateway is responding in .*sealgate-cli-/);
    }
  });
  it('reports that the gateway belongs to another user', {
    skip: process.getuid?.() !== 0 && 'needs root, to become another user',
  }, () => {
    process.seteuid?.('nobody');
    try {
      assert.match(noGatewayError(dataLayout(folder)).message, /Permission denied: .*sudo sealgate/);
    } finally {
      process.seteuid?.(0);
    }
  });
  it('a missing file exits with 1', async () => {
    const result = await cli('--data', folder)('audit', 'verify', join(folder, 'none'));
    assert.equal(result.code, 1);
    assert.match(result.err, /none: no such file or directory/);
  });
});

describe('the program', () => {
  const run = (...args: string[]) => spawnSync(process.execPath, [PROGRAM, ...args], { encoding: 'utf8' });
  it('lists the commands of a topic, even if the topic alone starts a process', () => {
    for (const [args, expected, other] of [
      [
        ['webmail', '--help'],
        /^Usage: sealgate webmail .*Run a webmail server.*\n {2}accounts/s,
        /sealgate pdf/,
      ],
      [['webmail', 'close', '--help'], /^Usage: sealgate webmail close ADDRESS/, /webmail accounts/],
      [['start', '-h'], /^Usage: sealgate start/, /sealgate run/],
    ] as const) {
      const result = run(...args);
      assert.equal(result.status, 0, result.stderr);
      assert.match(result.stdout, expected);
      assert.doesNotMatch(result.stdout, other);
    }
  });
  it('starts no process with an unknown option, and no webmail server without its settings', () => {
    const gatewayOnly = join(folder, 'gateway-only.yaml');
    writeFileSync(gatewayOnly, 'hostname: gateway.example.org\n');
    for (const [args, expected] of [
      [['webmail', '--confg', 'x'], /'--confg'[\s\S]*sealgate webmail \[--config FILE\]/],
      [['start', '--confg', 'x'], /'--confg'[\s\S]*sealgate start/],
      [['webmail', '--config', gatewayOnly], /the 'webmail' section is missing/],
    ] as const) {
      const result = run(...args);
      assert.equal(result.status, 2, result.stderr);
      assert.match(result.stderr, expected);
      assert.doesNotMatch(result.stderr, / at /);
    }
  });
  it('prints help for every command, and exits with 0', () => {
    const result = run('help');
    assert.equal(result.status, 0);
    for (const word of ['start', 'certs crl', 'queue release', 'audit diff', 'policy explain', 'domains add'])
      assert.match(result.stdout, new RegExp(`sealgate ${word}`));
  });
  it('describes a section of the settings without a gateway', () => {
    const { status, stdout } = run('config', 'describe', 'health', '--data', folder);
    assert.equal(status, 0);
    assert.deepEqual(stdout.match(/^\S.*/gm), [
      'health',
      'health.address (default: 127.0.0.1)',
      'health.port (default: 8081)',
    ]);
    assert.match(stdout, /^ {2}The port to listen on\.$/m);
  });
  it('has every command that docs/ mentions', () => {
    const helpLines = run('help').stdout.split('\n');
    const documentedCommands = globSync('docs/**/*.md').flatMap(
      (page) => readFileSync(page, 'utf8').match(/^ *sealgate [a-z].*$/gm) ?? [],
    );
    assert.ok(documentedCommands.length > 80);
    const globalOptions = helpLines.slice(helpLines.indexOf('With every command:')).join('\n');
    for (const line of documentedCommands) {
      const [word = '', second = ''] = line.trim().split(' ').slice(1);
      const findUsage = (args: string) =>
        helpLines.find((helpLine) => new RegExp(`^sealgate ${args}(?:$| [^a-z])`).test(helpLine)) ??
        helpLines.find((helpLine) => helpLine.startsWith(`sealgate ${args} `));
      const usage = (/^[a-z]/.test(second) && findUsage(`${word} ${second}`)) || findUsage(word);
      assert.ok(usage, line);
      for (const [, option = ''] of line.matchAll(/ --([a-z-]+)/g))
        assert.ok(`${usage}\n${globalOptions}`.includes(`--${option}`), line);
    }
  });
  it('exits with 2 for an unknown command', () => assert.equal(run('frobnicate').status, 2));
  it('exits with 2 and names the settings file if it is missing', () => {
    const result = run('status', '--config', join(folder, 'no.yaml'));
    assert.equal(result.status, 2, result.stderr);
    assert.match(result.stderr, /no\.yaml/);
  });
});
