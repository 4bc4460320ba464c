/**
 * Content protection on a real gateway: requests, approvals, tokens, the alert and the users' notices.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { hash, randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { gzipSync } from 'node:zlib';
import type { ApprovalRow } from '#node/admin/features/access/approvals/approvals-service.ts';
import type { MenuCounters } from '#node/admin/features/monitoring/status/menu-counters.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { allowPasswordOnly, PASSWORD, signedInAdministrator } from '#test/support/gateway/password-only.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import type { WebClient } from '#test/support/node/admin/server/web-client.ts';
import { PROGRAM } from '#test/support/program.ts';

const reason = 'a test';
const DAY_MS = 86_400_000;

let gateway: Gateway;
let anna: WebClient;
let otto: WebClient;

async function mutateSuccessfully<T>(client: WebClient, procedure: string, input: object): Promise<T> {
  const { data, error } = await client.mutate(procedure, input);
  assert.equal(error, null);
  return data as T;
}
const tryAndGetRefusal = async (client: WebClient, procedure: string, input: object) =>
  (await client.mutate(procedure, input)).error?.data.refusal;
const listRequests = async () => (await otto.query('approvals.list')).data as ApprovalRow[];

/** Anna asks and Otto approves. Returns the request as Otto saw it. */
async function runWithApproval(procedure: string, input: object): Promise<ApprovalRow> {
  assert.equal(await tryAndGetRefusal(anna, procedure, input), 'needs-consent');
  const [row] = await listRequests();
  await mutateSuccessfully(otto, 'approvals.decide', { id: row?.id, decision: 'approve', reason });
  return row!;
}

function sealgate(...args: string[]): string {
  const { stdout, stderr } = spawnSync(process.execPath, [
    PROGRAM,
    ...args,
    '--config',
    gateway.settingsFile,
  ]);
  return `${stdout}${stderr}`;
}

const delegation = (delegate: string) => {
  const fromMs = Math.floor(Date.now() / DAY_MS) * DAY_MS;
  return {
    address: 'dora@example.org',
    deputy: delegate,
    fromMs,
    untilMs: fromMs + 9 * DAY_MS,
    withPrivate: true,
    reason,
  };
};

before(async () => {
  gateway = await runGateway({ timeZone: 'Pacific/Auckland' });
  await allowPasswordOnly(gateway.admin);
  await addOurDomain(gateway, 'example.org');
  await gateway.admin.mutate('people.enroll', { address: 'ab@example.org', name: 'Anna Berg' });
  anna = await signedInAdministrator(gateway, 'anna', 'Anna Berg');
});
after(() => gateway?.remove());

it('never lets operators appoint themselves as delegates', async () => {
  for (const delegate of ['Anna@example.org', 'ab@example.org']) {
    const { error } = await anna.mutate('deputies.appoint', delegation(delegate));
    assert.match(error?.message ?? '', /appears to be your own address/);
  }
});

it("reads a delegation's days in the gateway's time zone", async () => {
  const year = new Date().getUTCFullYear() + 1;
  const days = ['--from', `${year}-01-20`, '--until', `${year}-01-30`];
  assert.match(
    sealgate('delegates', 'add', 'fay@example.org', 'gil@example.org', ...days, '--reason', reason),
    /^appointed/,
  );
  const { text } = await gateway.arrival('fay@example.org');
  assert.match(text.replace(/=\r\n/g, '').replace(/\s+/g, ' '), /20 January.*30 January/);
  const [{ fromMs, untilMs }] = await gateway.admin.query('deputies.list');
  // In January, midnight in Auckland is 11:00 UTC on the day before.
  assert.equal(fromMs, Date.UTC(year, 0, 19, 11));
  assert.equal(untilMs, Date.UTC(year, 0, 30, 11));
  sealgate('delegates', 'remove', 'fay@example.org', '--reason', reason);
});

it('needs a second administrator, and then excludes procedures that expose content from wildcard scopes', async () => {
  // Neither the unused `admin` account nor the break-glass account counts.
  await mutateSuccessfully(anna, 'signIn.makeBreakGlass', { reason });
  assert.match(sealgate('approvals', 'protect', 'on', '--reason', reason), /needs two administrators/);
  otto = await signedInAdministrator(gateway, 'otto');
  const createTokenCaller = async (name: string, scope: string[]) => {
    const { token } = await mutateSuccessfully<{ token: string }>(anna, 'tokens.make', { name, scope });
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
    return async (domain: string) => {
      const request = { method: 'POST', headers, body: JSON.stringify({ domain }) };
      return (await fetch(`${gateway.webUrl}/api/v1/people/addDomain`, request)).status;
    };
  };
  const addDomainWithWildcardToken = await createTokenCaller('wide', ['all']);
  const addDomainWithNamedToken = await createTokenCaller('named', ['people.addDomain']);
  assert.equal(await addDomainWithWildcardToken('one.example'), 200);
  assert.match(sealgate('approvals', 'protect', 'on', '--reason', reason), /^done/);
  assert.equal(await addDomainWithWildcardToken('two.example'), 403);
  assert.equal(await addDomainWithNamedToken('two.example'), 412);
});

it('appoints exactly the approved delegate, once, and tells the absent user and the operators', async () => {
  const { id, about } = await runWithApproval('deputies.appoint', delegation('emil@example.org'));
  assert.match(about.change ?? '', /Delegate: emil@example\.org\n.*Private mail: included/s);
  assert.equal(
    await tryAndGetRefusal(anna, 'deputies.appoint', delegation('eve@example.org')),
    'needs-consent',
  );
  assert.equal(await tryAndGetRefusal(otto, 'approvals.carryOut', { id }), 'unknown');
  assert.deepEqual(await gateway.admin.query('deputies.list'), []);
  await mutateSuccessfully(anna, 'approvals.carryOut', { id });
  assert.equal(
    await tryAndGetRefusal(anna, 'deputies.appoint', delegation('emil@example.org')),
    'needs-consent',
  );
  const { text } = await gateway.arrival('dora@example.org');
  assert.match(
    text.replace(/=\r\n/g, '').replace(/\s+/g, ' '),
    /your delegate emil@example\.org receives .* including those marked as private/,
  );
  assert.match(sealgate('status'), /anna used an approval from otto for “Appoint a delegate”/);
  assert.match(sealgate('approvals'), /\(used; approved by otto: a test\)\n.*\n +Absent user: dora@/);
});

it('lets only the approver carry out a request on the requester’s behalf, and records it in the requester’s name', async () => {
  const { id } = await runWithApproval('people.addDomain', { domain: 'applied.example' });
  assert.equal(((await anna.query('status.counters')).data as MenuCounters).approved?.count, 1);
  assert.equal(await tryAndGetRefusal(anna, 'approvals.carryOut', { id, asApprover: true }), 'unknown');
  await mutateSuccessfully(otto, 'approvals.carryOut', { id, asApprover: true });
  assert.match(sealgate('domains', 'list'), /applied\.example/);
  const { rows } = await gateway.admin.query('audit.events', { search: 'applied.example' });
  assert.equal(rows.find(({ kind }) => /Domain/.test(kind))?.actor, 'operator/anna');
  assert.equal(await tryAndGetRefusal(otto, 'approvals.carryOut', { id, asApprover: true }), 'unknown');
  assert.equal(((await anna.query('status.counters')).data as MenuCounters).approved?.count, 0);
});

it('shows the approver a new route, and needs no approval for a limit', async () => {
  const value = '[{ domain: example.org, host: elsewhere.example, tls: none }]';
  assert.equal(
    await tryAndGetRefusal(anna, 'settings.changeNetwork', { entries: [{ name: 'send.routes', value }] }),
    'needs-consent',
  );
  const listed = sealgate('approvals');
  assert.match(listed, /^ +- +Host: 127\.0\.0\.1$/m);
  assert.match(listed, /^ +\+ +Host: elsewhere\.example\n +\+ +TLS: none$/m);
  await mutateSuccessfully(anna, 'settings.changeNetwork', {
    entries: [{ name: 'receive.recipientsMax', value: null }],
  });
});

it('needs approval for connection rules only if they change who may use XCLIENT', async () => {
  const blocked = '{ name: b, peers: 192.0.2.1, connect: refuse }';
  const proxy = '{ name: p, peers: 192.0.2.2, xclient: login }';
  await mutateSuccessfully(anna, 'door.setRules', { source: `[${blocked}]` });
  await runWithApproval('door.setRules', { source: `[${proxy}]` });
  await mutateSuccessfully(anna, 'door.setRules', { source: `[${proxy}]` });
  await mutateSuccessfully(anna, 'door.setRules', { source: `[${proxy}, ${blocked}]` });
  assert.equal(
    await tryAndGetRefusal(anna, 'door.setRules', { source: `[${proxy.replace('.2,', '.3,')}]` }),
    'needs-consent',
  );
});

it('needs approval to redirect or reset passwords, but not for other PDF settings', async () => {
  const { policy } = await gateway.admin.query<{ policy: object }>('pdf.policy');
  await mutateSuccessfully(anna, 'pdf.setPolicy', { policy: { ...policy, replyExpiresAfterDays: 30 } });
  const redirected = {
    ...policy,
    replyExpiresAfterDays: 30,
    delivery: 'messenger',
    messengerUrl: 'https://m.example',
  };
  const { about } = await runWithApproval('pdf.setPolicy', { policy: redirected });
  assert.deepEqual(about.change?.split('\n').sort(), [
    '+ Policy › Delivery: messenger',
    '+ Policy › Messenger URL: https://m.example',
    '- Policy › Delivery: sender',
    '- Policy › Messenger URL: (none)',
  ]);
  assert.equal(
    await tryAndGetRefusal(anna, 'webmail.resetPassword', { address: 'bob@partner.example', reason }),
    'needs-consent',
  );
});

it('binds an approval to the exact mobile number, and keeps that number out of the audit log', async () => {
  const entry = { address: 'bob@partner.example', number: '+41791234567', reason };
  const { id, about, isStored } = await runWithApproval('sms.setNumber', entry);
  assert.equal(about.change, '  Numbers: bob@partner.example …4567');
  assert.equal(isStored, undefined);
  assert.equal(await tryAndGetRefusal(anna, 'approvals.carryOut', { id }), 'not-allowed');
  assert.equal(
    await tryAndGetRefusal(anna, 'sms.setNumber', { ...entry, number: '+41799994567' }),
    'needs-consent',
  );
  await mutateSuccessfully(anna, 'sms.setNumber', entry);
  await gateway.arrival('bob@partner.example', ({ text }) => text.includes('mobile number'));
  const file = join(gateway.folder, 'log.jsonl');
  sealgate('audit', 'export', file);
  const fileContains = (text: string) => spawnSync('grep', ['-q', text, file]).status === 0;
  assert.equal(fileContains('sms.setNumber'), true);
  assert.equal(fileContains('791234567'), false);
});

it('binds the approval of an upload to the content of the file', async () => {
  const upload = async (content: string) => {
    const id = randomUUID();
    await mutateSuccessfully(anna, 'imports.upload', { id, offset: 0, base64: btoa(content) });
    return { id, fileName: 'keys.pem' };
  };
  const first = await upload('one');
  await runWithApproval('imports.start', first);
  assert.equal(
    await tryAndGetRefusal(anna, 'imports.upload', { id: first.id, offset: 3, base64: btoa('more') }),
    'conflict',
  );
  assert.equal(await tryAndGetRefusal(anna, 'imports.start', await upload('two')), 'needs-consent');
  await mutateSuccessfully(anna, 'imports.start', await upload('one'));
});

it('shows the approver what the import of a list changes, however the file is compressed', async () => {
  const importRow = async (row: string) => {
    const file = `mail,Aliases,Groups\n${row}\n`;
    const { about } = await runWithApproval('directory.import', { base64: btoa(file) });
    assert.ok(about.change?.includes(hash('sha256', file)));
    await mutateSuccessfully(anna, 'directory.import', {
      base64: gzipSync(file).toString('base64'),
      allRows: true,
    });
    return about.change ?? '';
  };
  assert.match(await importRow('dora@example.org,,Ward'), /1 new, 0 changed.*New: dora@example\.org/s);
  assert.match(
    await importRow('dora@example.org,ceo@example.org,Ward;Board'),
    /Changed: dora@example\.org \(\+ Board; \+ ceo@example\.org\)/,
  );
  const unconfirmed = { base64: btoa('mail,Groups\nemil@example.org,Ward\n') };
  assert.equal(await tryAndGetRefusal(anna, 'directory.import', unconfirmed), 'not-allowed');
});

it('requests all approvals of a configuration file in one run', async () => {
  const file = join(gateway.folder, 'wanted.yaml');
  const passwordFile = join(gateway.folder, 'anna.txt');
  writeFileSync(file, 'domains: { three.example: {}, four.example: {} }\n');
  writeFileSync(passwordFile, PASSWORD);
  const apply = () => sealgate('apply', file, '--operator', 'anna', '--operator-password-file', passwordFile);
  const ids = [...apply().matchAll(/approve request (\w+)/g)].map(([, id]) => id);
  assert.equal(ids.length, 2);
  for (const id of ids)
    await mutateSuccessfully(otto, 'approvals.decide', { id, decision: 'approve', reason });
  assert.match(apply(), /2 changes made/);
});

it('needs approval to change or remove an alert channel, or to extend the validity of initial passwords', async () => {
  const channel = { name: 'privacy', kind: 'mail', target: 'privacy@example.org' };
  await mutateSuccessfully(anna, 'alarms.setChannel', channel);
  assert.equal(
    await tryAndGetRefusal(anna, 'alarms.setChannel', { ...channel, least: 'red' }),
    'needs-consent',
  );
  assert.equal(await tryAndGetRefusal(anna, 'alarms.removeChannel', { name: 'privacy' }), 'needs-consent');
  await mutateSuccessfully(anna, 'signIn.setPolicy', { initialPasswordHours: 24, reason });
  for (const initialPasswordHours of [0, 25])
    assert.equal(
      await tryAndGetRefusal(anna, 'signIn.setPolicy', { initialPasswordHours, reason }),
      'needs-consent',
    );
});

it('reopens the checklist item while only one administrator is left', async () => {
  const setEnabled = (enabled: boolean) =>
    gateway.admin.mutate('operators.setEnabled', { id: 'otto', enabled, reason });
  await setEnabled(false);
  assert.match(sealgate('checklist'), /Only one administrator is left/);
  await setEnabled(true);
  await otto.signIn('otto', PASSWORD);
});

it('needs approval to reset another operator’s password or to turn protection off, while the host can still add operators', async () => {
  assert.equal(
    await tryAndGetRefusal(anna, 'operators.resetPassword', { id: 'otto', reason }),
    'needs-consent',
  );
  assert.equal(await tryAndGetRefusal(anna, 'approvals.setPolicy', { acts: [], reason }), 'not-allowed');
  const policyChange = gateway.admin.mutate('approvals.setPolicy', { acts: ['publish-rules'], reason });
  await assert.rejects(policyChange, /must turn it off first/);
  await gateway.admin.mutate('operators.create', { id: 'rita', name: '', roles: ['auditor'] });
  await runWithApproval('approvals.setProtection', { enabled: false, reason });
  await mutateSuccessfully(anna, 'approvals.setProtection', { enabled: false, reason });
  await mutateSuccessfully(anna, 'people.addDomain', { domain: 'five.example' });
});
