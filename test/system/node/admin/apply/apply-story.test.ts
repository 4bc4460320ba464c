/**
 * A running gateway that is configured from a file and called through its API, using the examples in the documentation.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { parse, stringify } from 'yaml';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';
import type { AuditRow } from '#node/admin/features/audit/log/audit-types.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { cliReason } from '#test/support/node/admin/cli/cli-reason.ts';
import { type Cli, cli, expectSuccess, json } from '#test/support/node/admin/cli/cli-run.ts';
import {
  CONDITIONAL_PROCEDURES,
  describedClient,
} from '#test/support/node/admin/server/rest/described-client.ts';

const EXAMPLE = 'docs/examples/apply.yaml';
const NO_CHANGE = /No change/;
let gateway: Gateway;
let authority: OpensslPartner;
let run: Cli;

before(async () => {
  gateway = await runGateway();
  authority = opensslPartner('time@partner.example');
  run = cli('--config', gateway.settingsFile);
});
after(async () => {
  await gateway?.remove();
  authority?.remove();
});

function saveFile(content: string | Buffer | object, name = 'wanted.yaml'): string {
  const file = join(gateway.folder, name);
  writeFileSync(file, typeof content === 'string' || Buffer.isBuffer(content) ? content : stringify(content));
  return file;
}
const apply = (content: string | Buffer | object, ...options: string[]) =>
  run('apply', '-f', saveFile(content), ...options);
const exportSettings = async () => parse(await expectSuccess(run('apply', 'export')));
/** The newest event by this actor. The gateway also records events of its own. */
const readNewestEvent = async (actor: string): Promise<AuditRow | undefined> =>
  (await gateway.admin.query<{ rows: AuditRow[] }>('audit.events', { actor })).rows[0];

async function assertRecordsNothing<T>(act: () => Promise<T>): Promise<T> {
  const newestBefore = await readNewestEvent('cli');
  const result = await act();
  assert.deepEqual(await readNewestEvent('cli'), newestBefore);
  return result;
}

async function expectRefusal(content: string | Buffer | object, ...options: string[]): Promise<string> {
  const { code, out, err } = await assertRecordsNothing(() => apply(content, ...options));
  assert.equal(code, 1, out + err);
  return (out + err).replaceAll(`${gateway.folder}/`, '');
}

const hold = { name: 'Hold', when: { subjectContains: 'stop' }, passes: [{ actions: [{ do: 'hold' }] }] };
const ruleSet = { ...DEFAULT_RULE_SET, rules: [hold, ...DEFAULT_RULE_SET.rules] };

describe('sealgate apply', () => {
  it('shows the diff, applies it, and has nothing to do the second time', async () => {
    const output = await assertRecordsNothing(() => expectSuccess(run('apply', '-f', EXAMPLE, '--dry-run')));
    assert.match(output, /\+ domains town\.example\n {4}\+ organisation: "town"/);
    assert.match(output, /~ pdfPolicy\n {4}~ expiresAfterDays: null → 365/);
    assert.match(await expectSuccess(run('apply', '-f', EXAMPLE)), /password of tom, shown only now: \w{4}-/);
    assert.equal((await readNewestEvent('cli'))?.reason, cliReason('apply apply.yaml'));
    assert.match(await expectSuccess(run('domains')), /town\.example +0 +de +users/);
    assert.deepEqual((await exportSettings()).operators.tom.roles, ['help-desk', 'user-operator']);
    assert.match(await assertRecordsNothing(() => expectSuccess(run('apply', '-f', EXAMPLE))), NO_CHANGE);
  });

  it('applies the sections that the example lacks, and accepts its own export without a change', async () => {
    saveFile('very secret\r\n', 'password');
    const ldap = {
      kind: 'ldap',
      name: 'Partner',
      server: 'ldaps://ldap.partner.example',
      addresses: ['partner.example'],
    };
    const wanted = {
      connectionRules: [{ name: 'Closed', peers: '192.0.2.0/24', connect: 'refuse' }],
      keyServers: {
        sources: [
          ...(await exportSettings()).keyServers.sources,
          { ...ldap, user: { dn: 'cn=us', passwordFile: 'password' } },
        ],
      },
      timeStampServers: {
        'https://TSA.example': {
          user: 'us',
          passwordFile: 'password',
          trustedFile: saveFile(authority.certificate, 'tsa.pem'),
        },
      },
      webmailPolicy: { url: 'https://webmail.example.org' },
      pdfPolicy: { selfRegistration: true, readOnline: false },
      pdfTemplates: { '*': {} },
      noticeTemplates: { 'Town.example': { de: { acknowledge: { subject: 'Zugestellt' } } } },
      contact: { mailboxes: [{ address: 'office@example.org', label: 'Reception' }], messagesPerHour: 10 },
      certificateProfiles: {
        '*': { validityDays: 365, key: 'rsa-3072', certificates: 'one', organization: null },
      },
      mailChecks: { listeners: ['outside'], sealer: 'Example.org' },
      heldDigest: { time: '08:00', zone: 'Europe/Berlin', to: ['it@example.org'] },
      quarantinePreview: true,
      reportRecipients: ['it@example.org'],
      ownerNotices: !(await exportSettings()).ownerNotices,
      trustOnFirstUse: { '*': true, 'Bank.example': false },
      seatLimit: 50,
      ruleSet,
      organisationRuleBooks: { town: ruleSet, first: DEFAULT_RULE_SET },
    };
    const { changes } = await json<{ changes: { path: string[] }[] }>(apply(wanted, '--json'));
    assert.deepEqual([...new Set(changes.map(({ path }) => path[0]))], Object.keys(wanted));
    assert.match(await assertRecordsNothing(() => expectSuccess(apply(wanted))), NO_CHANGE);
    assert.match(await expectSuccess(run('policy', '--organisation', 'town')), /name: Hold/);
    const exported = await expectSuccess(run('apply', 'export'));
    assert.doesNotMatch(exported, /very secret/);
    assert.match(exported, /^ruleSet:$[\s\S]*^organisationRuleSets:$/m);
    assert.match(
      await expectRefusal({ ruleSet, ruleBook: ruleSet }),
      /ruleBook: this is the same section as ruleSet/,
    );
    assert.match(await assertRecordsNothing(() => expectSuccess(apply(exported, '--prune'))), NO_CHANGE);
  });

  it('reports each error with its line, and changes nothing', async () => {
    const out = await expectRefusal(
      [
        'domains:',
        '  new.example: {}',
        '  other.example: { organisation: port }',
        'operators:',
        '  eve: { roles: [administrater] }',
        'pdfPolicy:',
        '  delivery: messenger',
        'webmailPolicy:',
        '  keepDay: 3',
        'ruleBook:',
        '  version: 1',
        '  rules:',
        '    - { name: One, when: { direction: sideways }, passes: [{ actions: [{ do: hold }] }] }',
        'timeStampServers:',
        '  https://two.example/: { user: us }',
        'domain: {}',
      ].join('\r\n'),
    );
    assert.deepEqual(
      [...out.matchAll(/^wanted\.yaml:(\d+): /gm)].map(([, line]) => Number(line)),
      [3, 5, 6, 9, 13, 15, 16],
      out,
    );
    assert.match(await expectRefusal('domains:\n', '--prune'), /write \{\} for none/);
  });

  it('reads UTF-8 and UTF-16 with a byte-order mark, and reports the line of a Latin-1, tab-indented or empty file', async () => {
    const text = readFileSync(EXAMPLE, 'utf8')
      .replace(/keyServers:[\s\S]*/, '')
      .replaceAll('\n', '\r\n');
    for (const encoding of ['utf8', 'utf16le'] as const) {
      const out = await expectSuccess(
        apply(Buffer.from(`\ufeff${text.replaceAll(': {', ':\t{')}`, encoding)),
      );
      assert.match(out, NO_CHANGE);
      assert.doesNotMatch(out, /name cannot be changed/);
    }
    assert.match(await expectRefusal(Buffer.from(text, 'latin1')), /^wanted\.yaml:12: /);
    assert.match(await expectRefusal('domains:\n\texample.org: {}\n'), /^wanted\.yaml:\d: .*tab/);
    assert.match(await expectRefusal(''), /^wanted\.yaml:1: /);
  });

  it('stops where four-eyes approval is needed, and resumes from there', async () => {
    const requireApprovalFor = (...acts: string[]) =>
      gateway.admin.mutate('approvals.setPolicy', { acts, reason: 'test' });
    const wanted = {
      ownerNotices: !(await exportSettings()).ownerNotices,
      ruleBook: { ...ruleSet, detachKeys: true },
    };
    await requireApprovalFor('publish-rules');
    const { code, out } = await apply(wanted);
    assert.equal(code, 1);
    assert.match(
      out,
      /wanted\.yaml:2: ruleBook: This action requires four-eyes approval[^\n]*\n1 of 2 changes made/,
    );
    await requireApprovalFor();
    assert.match(await expectSuccess(apply(wanted)), /^1 change made/m);
  });

  it("leaves another administrator's draft alone", async () => {
    await expectSuccess(run('policy', 'draft', saveFile({ ...ruleSet, rules: [hold] }, 'draft.yaml')));
    assert.match(
      await expectRefusal({ ruleBook: DEFAULT_RULE_SET }, '--prune'),
      /cli has saved another draft/,
    );
    await expectSuccess(run('policy', 'discard'));
  });
});

describe('the API of this gateway', () => {
  const createToken = (...args: string[]) =>
    json<{ id: string; token: string }>(run('tokens', 'make', ...args, '--json'));
  const runExampleClient = (token: string, ...args: string[]) =>
    promisify(execFile)(process.execPath, ['docs/examples/api-client.mjs', ...args], {
      env: { SEALGATE_URL: gateway.webUrl, SEALGATE_TOKEN: token },
    });

  it('serves the example client, until its token is revoked', async () => {
    const { id, token } = await createToken('staff', '--scope', 'people', '--days', '2');
    assert.equal(
      (await runExampleClient(token, 'jo@example.org', 'Jo Doe')).stdout,
      'Jo Doe <jo@example.org>\n',
    );
    assert.equal((await readNewestEvent('token/'))?.actor, `token/${id} of cli`);
    const served = await fetch(`${gateway.webUrl}/api/v1/openapi.json`, {
      headers: { authorization: `Bearer ${token}` },
    });
    assert.deepEqual(await served.json(), await json(run('api', 'describe')));
    await expectSuccess(run('tokens', 'revoke', id, '--reason', 'done'));
    await assert.rejects(
      runExampleClient(token, 'al@example.org', 'Al'),
      /This token is revoked\. Create a token/,
    );
    assert.match(await expectSuccess(run('tokens')), /staff-\w+ +cli +people .* revoked/);
    assert.ok(!gateway.output().includes(token));
  });

  it('answers every read procedure in the form that the OpenAPI document describes', async () => {
    const { token } = await createToken('reader', '--scope', 'read');
    await (await describedClient(gateway.webUrl, token)).readAll(CONDITIONAL_PROCEDURES);
  });

  it('limits a token to its organisation', async () => {
    const { token } = await createToken('town', '--scope', 'all', '--organisation', 'town');
    assert.match((await runExampleClient(token, 'kim@town.example', 'Kim')).stdout, /Kim/);
    await assert.rejects(runExampleClient(token, 'kim@example.org', 'Kim'), /mail domains/);
  });

  it('refuses to create a token with an unknown or forbidden scope', async () => {
    for (const scope of ['peple', 'operators.create'])
      assert.match((await run('tokens', 'make', 'x', '--scope', scope)).err, /cannot have the scope/);
  });
});

describe('other commands, after sealgate apply', () => {
  it('preview and change the applied notice texts', async () => {
    const preview = [
      'notices',
      'preview',
      '--kind',
      'acknowledge',
      '--language',
      'de',
      '--domain',
      'town.example',
    ];
    assert.match(await expectSuccess(run(...preview)), /^Zugestellt/);
    await expectSuccess(
      run('notices', 'set', saveFile({ de: { acknowledge: { subject: 'Angekommen' } } }), '--domain', '*'),
    );
    await expectSuccess(run('notices', 'remove', 'town.example'));
    assert.match(await expectSuccess(run(...preview)), /^Angekommen/);
    assert.match(await expectSuccess(run('notices')), /subject: Angekommen/);
  });

  it('preview a PDF cover sheet', async () => {
    await expectSuccess(run('pdf', 'preview', '--sheet', 'cover', '--out', saveFile('', 'cover.svg')));
    assert.match(readFileSync(join(gateway.folder, 'cover.svg'), 'utf8'), /<svg/);
  });

  it('list the conditions and names that rules can use', async () => {
    assert.match(await expectSuccess(run('policy', 'conditions')), /subjectContains +Subject contains/);
    assert.match(await expectSuccess(run('policy', 'names')), /^groups: -/);
  });

  it('report no certificates to reissue, in conflict or unfinished', async () => {
    assert.match(await expectSuccess(run('reissue', 'count', '--domain', 'town.example')), /^0 users/);
    assert.match(await expectSuccess(run('certs', 'conflicts')), /0 of 0/);
    assert.deepEqual(await json(run('certs', 'unfinished', '--json')), []);
  });

  it('list and drop a pending CA request', async () => {
    await gateway.admin.mutate('authorities.requestAuthority', { reason: 'below the root of the group' });
    const [id = ''] = (await expectSuccess(run('authorities', 'requests'))).split('\n');
    await expectSuccess(run('authorities', 'drop-request', id, '--reason', 'not needed'));
    assert.match(await expectSuccess(run('authorities', 'requests')), /no pending requests/);
  });
});

describe('sealgate apply --prune', () => {
  it('is required to remove settings, and refuses to remove the last administrator or an organisation in use', async () => {
    const reducedSettings = {
      domains: { 'example.org': {} },
      operators: { anna: { roles: ['administrator'] } },
      timeStampServers: {},
      connectionLimits: {},
    };
    assert.match(
      await assertRecordsNothing(() => expectSuccess(apply(reducedSettings))),
      /kept without --prune: town\.example/,
    );
    assert.match(await expectRefusal({ ruleBook: DEFAULT_RULE_SET }), /would remove 'Hold'/);
    assert.match(await expectRefusal({ operators: {} }, '--prune'), /no administrator/);
    assert.match(
      await expectRefusal({ organisations: [], roles: {} }, '--prune'),
      /town cannot be removed while it is used by town\.example, tom/,
    );

    const all = { ...reducedSettings, ruleBook: DEFAULT_RULE_SET, noticeTemplates: {} };
    await expectSuccess(apply(all, '--prune'));
    const exported = await exportSettings();
    assert.deepEqual(Object.keys(exported.domains), ['example.org']);
    assert.equal(exported.operators.tom.enabled, false);
    assert.deepEqual(exported.timeStampServers, {});
    assert.deepEqual(exported.connectionLimits, {});
    assert.equal(exported.seatLimit, 50);
    assert.deepEqual(exported.ruleSet, DEFAULT_RULE_SET);
    assert.deepEqual(
      (await json<{ ruleBook: unknown }>(run('apply', 'export', '--json'))).ruleBook,
      DEFAULT_RULE_SET,
    );
    assert.match(await assertRecordsNothing(() => expectSuccess(apply(all, '--prune'))), NO_CHANGE);
  });
});
