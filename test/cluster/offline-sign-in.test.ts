/**
 * Operators sign in on the standby of a pair whose voter is dead, with each method.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { setTimeout as wait } from 'node:timers/promises';
import type { AuditRow } from '#node/admin/features/audit/log/audit-types.ts';
import type { Page } from '#node/admin/server/api/admin-request.ts';
import { TOTP_STEP_MS, totpCode } from '#node/platform/auth/totp.ts';
import { killWithEtcd } from '#test/support/cluster/kill-gateway.ts';
import { cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import { allowPasswordOnly } from '#test/support/gateway/password-only.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import {
  CLIENT,
  type IdentityProvider,
  identityProvider,
  visitProvider,
} from '#test/support/node/admin/server/identity-provider.ts';
import { softwarePasskey } from '#test/support/node/admin/server/software-passkey.ts';
import { type WebClient, webClient } from '#test/support/node/admin/server/web-client.ts';

const PASSWORD = 'quince ladder tempest violin';
const ADMIN_URL = 'https://gateway.example.org';
const WITHIN_MS = 120_000;
const passkey = softwarePasskey(ADMIN_URL);

let cluster: ScratchCluster;
let voter: Gateway;
let standby: Gateway;
let provider: IdentityProvider;
let secret: string;
let usedStep: number;
let voterSession: WebClient;

// biome-ignore lint/suspicious/noExplicitAny: each step says what it expects.
async function call(client: WebClient, procedure: string, input: object = {}): Promise<any> {
  const { data, error, headers } = await client.mutate(procedure, input);
  client.cookie = headers.get('set-cookie')?.split(';')[0] ?? client.cookie;
  return error ? assert.fail(`${procedure}: ${error.message}`) : data;
}
const isSignedIn = async ({ cookie }: WebClient, { webUrl }: Gateway): Promise<boolean> =>
  (await Object.assign(webClient(webUrl), { cookie }).query('session.current')).data !== null;
const currentStep = (): number => Math.floor(Date.now() / TOTP_STEP_MS);
const addOperator = (id: string) =>
  voter.admin.mutate<{ password: string }>('operators.create', {
    id,
    name: id,
    roles: ['auditor'],
    reason: 'test',
  });

before(async () => {
  provider = await identityProvider([ADMIN_URL]);
  const settings = { cluster: { offlineLimitMs: 3_600_000 }, fetch: { allowPrivate: ['127.0.0.1'] } };
  cluster = await ScratchCluster.start({ settings });
  await cluster.init();
  voter = cluster.first;
  standby = await cluster.join('standby');
  await cluster.waitUntilHealthy(standby);
  await addOperator('otto');
  const file = join(voter.folder, 'secret');
  writeFileSync(file, CLIENT.secret);
  const options = [
    '--issuer',
    provider.issuer,
    '--client-id',
    CLIENT.clientId,
    '--secret-file',
    file,
    '--pages',
    ADMIN_URL,
  ];
  await succeeds(
    cli(voter.settingsFile, 'sign-in', 'set-provider', '--name', 'Staff', ...options, '--reason', 'test'),
  );
  await succeeds(
    cli(voter.settingsFile, 'operators', 'bind', 'otto', '--subject', 'u-1', '--reason', 'test'),
  );
  await allowPasswordOnly(voter.admin);
  const { password } = await addOperator('tina');
  voterSession = webClient(voter.webUrl);
  await call(voterSession, 'session.signIn', { name: 'tina', password });
  await call(voterSession, 'session.changePassword', { current: password, next: PASSWORD });
  const created = passkey('create', await call(voterSession, 'session.challenge'));
  await call(voterSession, 'session.addPasskey', { ...created, name: 'key', page: ADMIN_URL });
  const enrolment = await call(voterSession, 'session.beginApp', { host: 'gateway' });
  secret = enrolment.secret;
  usedStep = currentStep();
  await call(voterSession, 'session.addApp', { ticket: enrolment.ticket, code: totpCode(secret, usedStep) });
});
after(async () => {
  await cluster?.remove();
  await provider?.stop();
});

describe('the lone standby', () => {
  let offline: WebClient;

  it('honours a session that was opened on the voter', async () => {
    await killWithEtcd(voter);
    await cluster.waitForStatus(standby, ({ writable }) => !writable);
    assert.ok(await isSignedIn(voterSession, standby));
  });

  it('accepts a passkey and single sign-on', async () => {
    const client = webClient(standby.webUrl);
    const signed = passkey('get', await call(client, 'session.challenge'));
    assert.equal((await call(client, 'session.signIn', { passkey: signed })).kind, 'signed-in');
    const returned = await visitProvider(client, ADMIN_URL, 'u-1');
    assert.equal((await call(client, 'session.finishAtProvider', returned)).kind, 'signed-in');
  });

  it('accepts an authenticator code once, and only for the time steps that are assigned to the standby', async () => {
    offline = webClient(standby.webUrl);
    const signIn = async (client: WebClient, step: number): Promise<string> =>
      (
        await call(client, 'session.signIn', {
          name: 'tina',
          password: PASSWORD,
          code: totpCode(secret, step),
        })
      ).kind;
    const { members, self } = await cluster.status(standby);
    const ownParity = members
      .map(({ node }) => node)
      .sort()
      .indexOf(self);
    // Both this step and the next are accepted as current, and one of them is the standby's.
    await wait(Math.max(3000, (usedStep + 1) * TOTP_STEP_MS - Date.now()));
    const steps = [currentStep(), currentStep() + 1];
    const [own = 0, foreign = 0] = steps[0]! % 2 === ownParity ? steps : steps.reverse();
    assert.equal(await signIn(offline, foreign), 'next-code');
    assert.equal(await signIn(offline, own), 'signed-in');
    assert.equal(await signIn(webClient(standby.webUrl), own), 'wrong-second-step');
  });

  it('records the code and the sessions as made offline when the voter returns', async () => {
    await voter.start();
    await until(
      () => isSignedIn(offline, voter),
      WITHIN_MS,
      () => cluster.output(),
    );
    const { rows } = await voter.admin.query<Page<AuditRow>>('audit.events', { search: 'Operator' });
    assert.deepEqual(
      rows
        .filter(({ reason }) => reason === 'made offline on gw-2')
        .map(({ kind }) => kind)
        .sort(),
      ['OperatorAppCodeUsed', 'OperatorSessionEnded', ...Array(3).fill('OperatorSignedIn')],
    );
  });

  it('shares all time steps with the voter again once both are up, so either accepts any current code', async () => {
    await cluster.waitUntilHealthy(standby);
    await wait(TOTP_STEP_MS - (Date.now() % TOTP_STEP_MS));
    const { members, self } = await cluster.status(standby);
    const step = currentStep() + 1;
    const isStandbys = members.map(({ node }) => node).sort()[step % 2] === self;
    const client = webClient((isStandbys ? voter : standby).webUrl);
    const credentials = { name: 'tina', password: PASSWORD, code: totpCode(secret, step) };
    assert.equal((await call(client, 'session.signIn', credentials)).kind, 'signed-in');
  });
});
