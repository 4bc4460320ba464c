/** Sends a week of mail through a real gateway, whose clock libfaketime moves forward from message to message. */

import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { REQUEST_HEADER } from '#node/admin/server/api/request-guard.ts';
import { opensslCa } from '#test/support/gateway/openssl-ca.ts';
import { allowPasswordOnly } from '#test/support/gateway/password-only.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { type FakeClock, fakeClock } from '#test/support/week/fake-clock.ts';
import { sendTraffic, setUpHospital } from '#test/support/week/hospital.ts';
import { smartHost } from '#test/support/week/smart-host.ts';
import { DOMAIN, traffic } from '#test/support/week/traffic.ts';

export const OPERATOR = { id: 'nora', password: 'seven days of sample mail' };

/** If the folder `saved` exists, the gateway starts on a copy of it. Otherwise its data is saved there. */
export async function sampleWeek(
  count: number,
  saved?: string,
): Promise<{ gateway: Gateway; remove(): Promise<void> }> {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-week-'));
  const internet = await smartHost(folder);
  const { routes } = internet;
  const settings = { node: 'gw-1', hostname: `mail.${DOMAIN}`, timeZone: 'Europe/London', send: { routes } };
  const clock = saved !== undefined && existsSync(saved) ? null : fakeClock(join(folder, 'clock'));
  clock?.set(Date.now() - 7 * DAY_MS - 60_000);
  const gateway = await runGateway(
    settings,
    folder,
    (data) => void (!clock && saved && copyData(saved, data)),
  );
  const remove = async (): Promise<void> => {
    await gateway.remove();
    internet.close();
    rmSync(folder, { recursive: true, force: true });
  };
  try {
    if (clock) {
      await fill(gateway, count, clock, folder);
      await gateway.stop();
      clock.end();
      if (saved) copyData(gateway.layout.root, saved);
      await gateway.start();
    }
    await addOperator(gateway);
    return { gateway, remove };
  } catch (error) {
    await remove();
    throw error;
  }
}

const copyData = (from: string, to: string): void => void execFileSync('cp', ['-a', from, to]);

async function fill(gateway: Gateway, count: number, clock: FakeClock, folder: string): Promise<void> {
  const authority = opensslCa('Health Network', 365);
  try {
    await setUpHospital(gateway, authority, folder);
    await sendTraffic([gateway], authority, traffic(count, Date.now()), clock);
  } finally {
    authority.remove();
  }
}

async function addOperator({ admin, webUrl }: Gateway): Promise<void> {
  const { id, password: next } = OPERATOR;
  const operator = { id, name: 'Nora Evans', roles: ['administrator'], reason: 'Mail administrator' };
  await allowPasswordOnly(admin);
  const { password } = await admin.mutate<{ password: string }>('operators.create', operator);
  const call = async (procedure: string, input: object, cookie = ''): Promise<string> => {
    const headers = { 'content-type': 'application/json', [REQUEST_HEADER]: '1', cookie };
    const response = await fetch(`${webUrl}/trpc/${procedure}`, {
      method: 'POST',
      headers,
      body: JSON.stringify(input),
    });
    if (!response.ok) throw new Error(await response.text());
    return response.headers.getSetCookie()[0]?.replace(/;.*/, '') ?? '';
  };
  await call(
    'session.changePassword',
    { current: password, next },
    await call('session.signIn', { name: id, password }),
  );
}
