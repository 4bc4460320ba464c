/**
 * Sign-in on a real gateway: its commands, a real identity provider reached through `fetch`, the alert, and a restart.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { setDefaultCACertificates } from 'node:tls';
import type { OperatorRow } from '#node/admin/features/access/operators/operators-service.ts';
import type { SessionRow } from '#node/admin/features/access/operators/sessions.ts';
import { totpCode } from '#node/platform/auth/totp.ts';
import { allowPasswordOnly } from '#test/support/gateway/password-only.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import {
  CLIENT,
  type IdentityProvider,
  identityProvider,
  visitProvider,
} from '#test/support/node/admin/server/identity-provider.ts';
import { type WebClient, webClient } from '#test/support/node/admin/server/web-client.ts';
import { PROGRAM } from '#test/support/program.ts';
import { type TlsServerFiles, tlsServerFiles } from '#test/support/tls-server-files.ts';

const OWN_PASSWORD = 'quince ladder tempest violin';
const REASON = ['--reason', 'a test'];

describe('signing in to a gateway', () => {
  let gateway: Gateway;
  let provider: IdentityProvider;
  let page: string;
  let tls: TlsServerFiles;
  const sealgate = (...args: string[]) =>
    new Promise<{ isDone: boolean; out: string }>((resolve) => {
      execFile(
        process.execPath,
        [PROGRAM, ...args, '--config', gateway.settingsFile],
        (error, out, problem) => resolve({ isDone: error === null, out: out + problem }),
      );
    });
  const runSuccessfully = async (...args: string[]): Promise<string> => {
    const { isDone, out } = await sealgate(...args);
    assert.ok(isDone, out);
    return out;
  };
  const writeFile = (name: string, text: string | Buffer): string => {
    writeFileSync(join(gateway.folder, name), text);
    return join(gateway.folder, name);
  };
  const setProvider = (...more: string[]) =>
    sealgate(
      'sign-in',
      'provider',
      '--name',
      'Staff',
      '--client-id',
      CLIENT.clientId,
      '--pages',
      page,
      ...(more.includes('--trust') ? [] : ['--trust', tls.root]),
      ...more,
      ...REASON,
    );
  async function mutateAndKeepCookie(client: WebClient, procedure: string, input: object) {
    const { data, headers } = await client.mutate(procedure, input);
    client.cookie = headers.get('set-cookie')?.split(';')[0] ?? client.cookie;
    return data as { kind: string };
  }
  const signInAtProvider = async (who: string, client = webClient(page), confirms = false) =>
    mutateAndKeepCookie(client, 'session.finishAtProvider', await visitProvider(client, page, who, confirms));
  const readName = async (client: WebClient) =>
    ((await client.query('session.current')).data as { name: string })?.name;

  before(async () => {
    gateway = await runGateway({ fetch: { allowPrivate: ['127.0.0.1/32'] } });
    page = new URL(gateway.webUrl).origin;
    tls = tlsServerFiles(gateway.folder);
    setDefaultCACertificates([readFileSync(tls.root)]); // This covers only the test's own requests; the gateway is configured separately.
    provider = await identityProvider([page], tls);
  });
  after(async () => {
    await provider?.stop();
    await gateway?.remove();
  });

  it('requires reauthentication for dangerous actions by default, and a 2FA code on the command line too', async () => {
    assert.match(await runSuccessfully('sign-in'), /dangerous actions: on/);
    await allowPasswordOnly(gateway.admin);
    const otto = { id: 'otto', name: '', roles: ['administrator'] };
    const { password } = await gateway.admin.mutate<{ password: string }>('operators.create', otto);
    const client = webClient(page);
    await client.signIn('otto', password);
    assert.equal((await client.mutate('session.beginApp', { host: 'x' })).error?.data.refusal, 'not-allowed');
    await mutateAndKeepCookie(client, 'session.changePassword', { current: password, next: OWN_PASSWORD });
    const asOtto = ['--operator', 'otto', '--operator-password-file', writeFile('otto', OWN_PASSWORD)];
    await runSuccessfully('operators', ...asOtto);
    const enrolment = (await client.mutate('session.beginApp', { host: 'x' })).data as {
      secret: string;
      ticket: string;
    };
    const code = totpCode(enrolment.secret, Math.floor(Date.now() / 30_000));
    const added = await client.mutate('session.addApp', { ticket: enrolment.ticket, code });
    const [recoveryCode = ''] = (added.data as { recoveryCodes: string[] }).recoveryCodes;
    assert.match((await sealgate('operators', ...asOtto)).out, /--operator-code/);
    // This command makes two requests to the gateway, and one recovery code must serve for both.
    const removal = await sealgate(
      'operators',
      'remove-factor',
      'nobody',
      ...asOtto,
      '--operator-code',
      recoveryCode,
      ...REASON,
    );
    assert.match(removal.out, /no such operator/);
    assert.match(
      (await sealgate('operators', ...asOtto, '--operator-code', recoveryCode)).out,
      /Incorrect operator name or password/,
    );
    await runSuccessfully('operators', 'remove-factor', 'otto', '--factor', 'app', ...REASON);
    assert.equal(await readName(client), undefined);
  });

  it('trusts a provider only under the configured CA, which may be the issuing CA in DER', async () => {
    const args = [
      '--issuer',
      provider.issuer,
      '--secret-file',
      writeFile('secret', CLIENT.secret),
      '--trust',
    ];
    assert.match((await setProvider(...args, '')).out, /cannot be used.*specify that CA/);
    const withKey = writeFile('with-key.pem', readFileSync(tls.root, 'utf8') + readFileSync(tls.key, 'utf8'));
    assert.match((await setProvider(...args, withKey)).out, /without a private key/);
    const result = await setProvider(
      ...args,
      writeFile('ca.cer', new X509Certificate(readFileSync(tls.issuing)).raw),
    );
    assert.ok(result.isDone, result.out);
  });

  it('signs in a user whom an administrator has linked to the identity provider, and no longer by password', async () => {
    const secret = ['--secret-file', writeFile('secret', CLIENT.secret)];
    assert.match(
      (await setProvider('--issuer', `${provider.issuer}/other`, ...secret)).out,
      /cannot be used/,
    );
    assert.ok((await setProvider('--issuer', provider.issuer, ...secret)).isDone);
    provider.people.set('u-1', { preferred_username: 'otto' });
    assert.deepEqual(await signInAtProvider('u-1'), { kind: 'not-bound', subject: 'u-1' });
    await runSuccessfully('operators', 'bind', 'otto', '--subject', 'u-1', ...REASON);
    const client = webClient(page);
    await signInAtProvider('u-1', client);
    assert.equal(await readName(client), 'otto');
    assert.deepEqual((await webClient(page).signIn('otto', OWN_PASSWORD)).data, { kind: 'use-provider' });
    // A session at the provider does not prove that the user is present now.
    const requireSecondFactor = () =>
      client.mutate('signIn.setPolicy', { secondFactor: true, reason: 'audit' });
    assert.equal((await requireSecondFactor()).error?.data.refusal, 'needs-confirmation');
    assert.deepEqual(await signInAtProvider('u-1', client, true), { kind: 'confirmed' });
    assert.equal((await requireSecondFactor()).status, 200);
  });

  it("accepts a provider's response once, with its original ticket, and only for a configured URL", async () => {
    const client = webClient(page);
    const first = await visitProvider(client, page, 'u-1');
    const second = await visitProvider(client, page, 'u-1');
    const finish = async (redirect: object) =>
      (await mutateAndKeepCookie(client, 'session.finishAtProvider', redirect)).kind;
    assert.equal(await finish({ ticket: second.ticket, query: first.query }), 'failed');
    assert.equal(await finish(first), 'signed-in');
    assert.equal(await finish(first), 'failed');
    const elsewhere = await client.mutate('session.beginAtProvider', { page: 'https://elsewhere.example' });
    assert.deepEqual(elsewhere.data, { kind: 'other-page' });
  });

  it('suspends the session and the tokens of an operator who is disabled at the provider', async () => {
    const client = webClient(page);
    await signInAtProvider('u-1', client);
    await signInAtProvider('u-1', client, true);
    const { token } = (await client.mutate('tokens.make', { name: 'script', scope: ['read'] })).data as {
      token: string;
    };
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
    const useToken = async () =>
      (await fetch(`${page}/api/v1/tokens/list`, { method: 'POST', headers, body: '{}' })).status;
    // A gateway checks every account when it starts.
    await gateway.stop();
    await gateway.start();
    const readGrantEvents = async () =>
      JSON.stringify(await gateway.admin.query('audit.events', { search: 'provider-grant' }));
    await until(
      async () => (await readGrantEvents()).includes('ProviderAccountConfirmed'),
      60_000,
      () => gateway.output(),
    );
    assert.equal(await readName(client), 'otto');
    assert.equal(await useToken(), 200);
    provider.disabled.add('u-1');
    await gateway.stop();
    await gateway.start();
    await until(
      async () => (await readName(client)) === undefined,
      60_000,
      () => gateway.output(),
    );
    assert.equal(await useToken(), 401);
    const output = await runSuccessfully('sign-in');
    assert.match(output, /account checks: on.*otto: invalid_grant/s);
    provider.disabled.clear();
    await signInAtProvider('u-1', client);
    assert.equal(await useToken(), 200);
    assert.match(
      await runSuccessfully('operators', 'reset-password', 'otto', ...REASON),
      /revoked API token: script-/,
    );
  });

  it('takes roles from a claim, and never matches an account by name', async () => {
    const roles = ['--roles-claim', 'groups', '--roles', 'cn=audit,o=x=auditor;ca=ca-operator'];
    assert.ok((await setProvider('--issuer', provider.issuer, ...roles)).isDone);
    const client = webClient(page);
    const signInWithGroups = async (...groups: string[]) => {
      provider.people.set('u-2', { preferred_username: 'Nora@example.org', groups });
      const { kind } = await signInAtProvider('u-2', client);
      const all = await gateway.admin.query<OperatorRow[]>('operators.list');
      return kind === 'signed-in' ? all.find(({ id }) => id === 'nora')?.roles : kind;
    };
    assert.deepEqual(await signInWithGroups('cn=audit,o=x', 'staff'), ['auditor']);
    assert.deepEqual(await signInWithGroups('ca'), ['ca-operator']);
    assert.equal(await signInWithGroups('staff'), 'no-role');
    assert.equal(await readName(client), undefined);
    assert.deepEqual(await signInWithGroups('ca'), ['ca-operator']);
    provider.people.set('u-3', { preferred_username: 'admin', groups: ['ca'] });
    assert.equal((await signInAtProvider('u-3')).kind, 'not-bound');
    provider.people.set('u-1', { groups: ['ca'] });
    assert.deepEqual(
      await signInAtProvider('u-1', client, true),
      { kind: 'not-confirmed' },
      'another user does not confirm the sign-in',
    );
    await runSuccessfully('sign-in', 'remove-provider', ...REASON);
    assert.equal(await readName(client), undefined);
    const log = JSON.stringify(await gateway.admin.query('audit.events', { search: 'sign-in' }));
    assert.ok(log.includes('SignInProviderSet'));
    assert.ok(!(log + gateway.output()).includes(CLIENT.secret));
  });

  it('alerts after the break-glass account is used, even across a restart, until that is acknowledged', async () => {
    const { id, password } = JSON.parse(await runSuccessfully('sign-in', 'break-glass', '--json', ...REASON));
    const client = webClient(page);
    await client.signIn(id, password);
    await gateway.stop();
    await gateway.start();
    assert.equal((await client.query('operators.list')).status, 200, 'although a second factor is demanded');
    assert.match((await sealgate('status')).out, /The break-glass account was used/);
    const [session] = JSON.parse(await runSuccessfully('operators', 'sessions', '--json')) as SessionRow[];
    await runSuccessfully('operators', 'end-session', session?.id ?? '', ...REASON);
    assert.equal(await readName(client), undefined);
    assert.match(await runSuccessfully('sign-in', 'acknowledge', ...REASON), /1 use acknowledged/);
    assert.doesNotMatch(JSON.stringify(await gateway.admin.query('status.overview')), /break-glass/);
  });
});
