/** For tests whose operators sign in without the two-factor authentication that a new gateway requires. */
import assert from 'node:assert/strict';
import type { AdminClient } from '#node/admin/client/admin-client.ts';
import { type WebClient, webClient } from '../node/admin/server/web-client.ts';
import type { Gateway } from './run-gateway.ts';
import { until } from './until.ts';

export const PASSWORD = 'quince ladder tempest violin';
const START_MS = 30_000;

export async function allowPasswordOnly(admin: AdminClient): Promise<void> {
  // The first operator is recorded after the default policy, which would otherwise replace this one.
  const hasStarted = async (): Promise<boolean> =>
    (await admin.query<{ id: string }[]>('operators.list')).some(({ id }) => id === 'admin');
  await until(hasStarted, START_MS, () => 'the first operator');
  await admin.mutate('signIn.setPolicy', { secondFactor: false, reason: 'passwords only' });
}

/** A new administrator who has replaced the initial password, and so counts for four-eyes approval. */
export async function signedInAdministrator(gateway: Gateway, id: string, name = ''): Promise<WebClient> {
  const account = { id, name, roles: ['administrator'] };
  const { password } = await gateway.admin.mutate<{ password: string }>('operators.create', account);
  const client = webClient(gateway.webUrl);
  await client.signIn(id, password);
  const { error } = await client.mutate('session.changePassword', { current: password, next: PASSWORD });
  assert.equal(error, null);
  await client.signIn(id, PASSWORD);
  return client;
}
