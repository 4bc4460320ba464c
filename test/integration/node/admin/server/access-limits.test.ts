/**
 * How passwords, two-factor authentication, tokens, four-eyes approval and the break-glass account interact, including
 * while the log or `keys` is unavailable.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { after, before, describe, it, mock } from 'node:test';
import { bindIdentity } from '#node/admin/features/access/operators/bind-operator.ts';
import { RECENT_AUTH_MS } from '#node/admin/features/access/operators/sign-in.ts';
import { selfActor } from '#node/admin/features/access/operators/sign-in-deps.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import { totpCode } from '#node/platform/auth/totp.ts';
import { PASSWORD, type RunningWeb, runningWeb } from '#test/support/node/admin/server/running-web.ts';
import { type WebClient, webClient } from '#test/support/node/admin/server/web-client.ts';

const STEP_MS = 30_000;
const REMOTE_CLIENT = { 'x-forwarded-for': '192.0.2.1' };
let web: RunningWeb;
const recoveryReasons: string[] = [];

before(async () => {
  web = await runningWeb({ settings: { web: { trustedProxies: ['loopback'] } } });
  web.stopClock();
  await web.admin.mutate('signIn.setPolicy', { initialPasswordHours: 0, reason: 'the clock moves by years' });
  mock.method(
    web.services.cluster,
    'recover',
    async (_: unknown, { reason }: Actor) => void recoveryReasons.push(reason),
  );
  for (const id of ['anna', 'otto']) await web.addOperator(id, ['administrator']);
});
after(() => web.dispose());

const getKind = ({ data }: { data: unknown }): string => (data as { kind: string }).kind;
const signIn = async (name: string, password: string, code?: string) =>
  getKind(await webClient(web.url).mutate('session.signIn', { name, password, code }));

async function signedIn(name: string): Promise<WebClient> {
  const client = webClient(web.url);
  assert.equal(getKind(await client.signIn(name, PASSWORD)), 'signed-in');
  return client;
}

async function setUpApp(name: string) {
  const client = await signedIn(name);
  const { ticket, secret } = (await client.mutate('session.beginApp', { host: 'x' })).data as Record<
    string,
    string
  >;
  const nextCode = (): string => {
    web.advance(STEP_MS);
    return totpCode(secret!, Math.floor(web.deps.nowMs() / STEP_MS));
  };
  const added = await client.mutate('session.addApp', { ticket, code: nextCode() });
  return { client, nextCode, ...(added.data as { recoveryCodes: string[] }) };
}

async function callWithToken(creator: string, path: string, input: object): Promise<Response> {
  const request = { name: 'test', scope: ['cluster.recover', 'read'], days: 1, organisation: null };
  const { token } = await web.services.tokens.create(request, web.asActor(creator));
  return fetch(`${web.url}/api/v1/${path}`, {
    method: 'POST',
    headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
    body: JSON.stringify(input),
  });
}

describe('a password', () => {
  it('may be long and contain any character, is used as typed, never expires, and is hashed slowly', async () => {
    await web.addOperator('wilhelmina', ['auditor']);
    const client = await signedIn('wilhelmina');
    const change = (current: string, next: string) =>
      client.mutate('session.changePassword', { current, next });
    const long = 'quiet otters fold maps under the ninth bridge while it rains on somebody else entirely';
    assert.equal((await change('another one', long)).status, 422);
    for (const guessable of ['password1234', 'sealgatewilhelmina', 'Sealgate2024!'])
      assert.equal((await change(PASSWORD, guessable)).error?.data.refusal, 'guessable', guessable);
    assert.equal((await change(PASSWORD, long)).status, 200);
    assert.match(
      web.deps.models.operators.get('wilhelmina')!.passwordHash,
      /^\$argon2id\$v=19\$m=65536,t=3,/,
    );
    for (const similar of [long.toUpperCase(), long.slice(0, -1), `${long} `])
      assert.equal(await signIn('wilhelmina', similar), 'wrong');
    web.advance(5 * 365 * 86_400_000);
    await client.signIn('wilhelmina', long);
    assert.equal((await client.query('status.overview')).status, 200);
  });
});

describe('a cluster that has lost its majority', () => {
  const input = { confirmDead: [], reason: 'fire' };

  it('needs two operators to recover, and a token counts as its creator', async () => {
    await web.admin.mutate('approvals.setPolicy', { acts: ['recover-cluster'], reason: 'test' });
    const recoveryStatus = async (creator: string, name: string) =>
      (await callWithToken(creator, 'cluster/recover', { ...input, second: { name, password: PASSWORD } }))
        .status;
    assert.equal(await recoveryStatus('operator/anna', 'anna'), 412);
    assert.equal(await recoveryStatus('cli', 'anna'), 412);
    assert.deepEqual(recoveryReasons, []);
    assert.equal(await recoveryStatus('operator/anna', 'otto'), 200);
    assert.deepEqual(recoveryReasons.splice(0), ['fire (agreed by operator/otto)']);
  });

  it('can be recovered by two operators with authenticator apps, although the use of a code cannot be recorded', async (t) => {
    for (const id of ['tina', 'theo']) await web.addOperator(id, ['system-operator']);
    await (await signedIn('anna')).mutate('signIn.setPolicy', { confirmDangerous: true, reason: 'audit' });
    const tina = await setUpApp('tina');
    const theo = await setUpApp('theo');
    t.mock.method(web.deps.ledger, 'status', async () => ({ writable: false }));
    web.advance(RECENT_AUTH_MS + 1);
    const recover = async (code?: string) => {
      const second = { name: 'theo', password: PASSWORD, code };
      return (await tina.client.mutate('cluster.recover', { ...input, second })).error?.data.refusal;
    };
    const confirm = async (code?: string) =>
      getKind(await tina.client.mutate('session.confirm', { password: PASSWORD, code }));
    assert.equal(await recover(), 'needs-confirmation');
    assert.equal(await confirm(tina.recoveryCodes[0]), 'no-codes-now');
    const own = tina.nextCode();
    assert.equal(await confirm(own), 'confirmed');
    assert.equal(await confirm(own), 'wrong-second-step');
    const code = theo.nextCode();
    assert.equal(await recover(), 'not-allowed');
    assert.equal(await recover(code), undefined);
    assert.equal(await recover(code), 'not-allowed');
    assert.deepEqual(recoveryReasons, ['fire (agreed by operator/theo)']);
  });
});

describe('two-factor authentication', () => {
  it('accepts a recovery code while the keys process is down, and is still required after a password reset', async (t) => {
    await web.addOperator('rita', ['auditor']);
    const { nextCode, recoveryCodes } = await setUpApp('rita');
    assert.match(recoveryCodes[0]!, /^(\w{4}-){6}\w{4}$/);
    t.mock.method(web.deps.keys, 'openToken', () => Promise.reject(new KeysError('unavailable', 'away')));
    assert.equal(await signIn('rita', PASSWORD, nextCode()), 'no-codes-now');
    assert.equal(await signIn('rita', PASSWORD, recoveryCodes[0]), 'signed-in');
    const reset = await (await signedIn('anna')).mutate('operators.resetPassword', {
      id: 'rita',
      reason: 'forgot',
    });
    assert.equal(await signIn('rita', (reset.data as { password: string }).password), 'second-step');
  });
});

describe('the break-glass account', () => {
  let password: string;

  it('inherits nothing from an operator who had its name', async () => {
    const parts = web.deps;
    await web.addOperator('break-glass', ['auditor']);
    await setUpApp('break-glass');
    await bindIdentity(
      parts,
      'break-glass',
      { issuer: 'https://id.example.org', subject: 'u' },
      selfActor('anna', 0),
    );
    await web.admin.mutate('operators.setEnabled', { id: 'break-glass', enabled: false, reason: 'left' });
    const created = await (await signedIn('anna')).mutate('signIn.makeBreakGlass', { reason: 'safe' });
    ({ password } = created.data as { password: string });
    const { app, identity, recoveryCodeDigests } = parts.models.signIn.getCredentials('break-glass');
    assert.equal(app, null);
    assert.equal(identity, null);
    assert.deepEqual(recoveryCodeDigests, []);
  });

  it('cannot be locked out remotely, under any spelling of its name', async () => {
    for (const [host, name] of ['break-glass', 'break-glass 127.0.0.1'].entries()) {
      const headers = { 'x-sealgate-request': 'test', 'x-forwarded-for': `192.0.2.${10 + host}` };
      const guess = () => webClient(web.url).mutate('session.signIn', { name, password: 'wrong' }, headers);
      await Promise.all(Array.from({ length: 5 }, guess));
    }
    assert.equal(await signIn('break-glass', password), 'signed-in');
  });
});

describe('gateway-wide data', () => {
  it("in the metrics is denied to an organisation's operator and to one who must still change the password", async () => {
    await web.admin.mutate('organisations.add', { name: 'town' });
    await web.addOperator('town', ['administrator'], { organisation: 'town' });
    await web.addOperator('fresh', ['auditor'], { mustChange: true });
    const metricsStatus = async (name: string) =>
      (
        await fetch(`${web.url}/metrics`, {
          headers: { ...REMOTE_CLIENT, cookie: (await signedIn(name)).cookie },
        })
      ).status;
    assert.equal(await metricsStatus('anna'), 200);
    assert.equal(await metricsStatus('town'), 403);
    assert.equal(await metricsStatus('fresh'), 403);
    assert.equal((await fetch(`${web.url}/api/v1/openapi.json`)).status, 401);
  });

  it('in a log export, which contains password hashes, is denied to a token without that explicit scope', async () => {
    const refused = await callWithToken('operator/anna', 'logExport/begin', {});
    assert.equal(refused.status, 403);
    assert.match(refused.headers.get('www-authenticate') ?? '', /^Bearer .*error="insufficient_scope"/);
    assert.equal(web.lines.at(-1)?.msg, 'call refused');
  });
});
