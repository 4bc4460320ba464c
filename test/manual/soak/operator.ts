/**
 * Simulates an administrator during a soak test, who runs the admin UI's queries, releases quarantined messages and
 * changes settings.
 */

import type { QuarantineRow } from '#node/admin/features/mail/queue/queue-types.ts';
import { IDLE_HEADER } from '#node/admin/server/api/request-guard.ts';
import { allowPasswordOnly } from '#test/support/gateway/password-only.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { webClient } from '#test/support/node/admin/server/web-client.ts';

const PAGES = [
  ...['status.overview', 'queue.list', 'policy.state', 'people.domains', 'alarms.history'].map(
    (name) => [name, undefined] as const,
  ),
  ...['mails.list', 'mails.flow', 'people.list', 'certificates.list', 'audit.events'].map(
    (name) => [name, {}] as const,
  ),
  ['mails.list', { search: 'person-1' }] as const,
];
const PASSWORD = 'seven unrelated words make anchors drift north';
const SHOWN_MS = 60_000;
const TURNS_A_CHANGE = 10;
const UNAUTHORIZED = 401;
const reason = 'soak';

export interface Operator {
  /** Visits one page and occasionally makes a change. Rejects if the gateway refuses. */
  visitPage(): Promise<void>;
  /** The polling of an open, idle page. */
  poll(): Promise<void>;
  changes(): number;
}

export async function signInOperator({ admin, webUrl, output }: Gateway): Promise<Operator> {
  const page = webClient(webUrl);
  const findInitialPassword = (): string =>
    /First sign-in: name admin, password (\S+)\s/.exec(output())?.[1] ?? '';
  await until(() => findInitialPassword() !== '', SHOWN_MS, output); // It is printed only after the admin UI starts responding.
  await allowPasswordOnly(admin);
  await page.signIn('admin', findInitialPassword());
  const { error } = await page.mutate('session.changePassword', {
    current: findInitialPassword(),
    next: PASSWORD,
  });
  if (error) throw new Error(`the first password was not changed: ${error.message}`);
  let turns = 0;
  let changes = 0;

  async function query(procedure: string, input?: unknown): Promise<unknown> {
    let answer = await page.query(procedure, input);
    if (answer.status === UNAUTHORIZED) {
      await page.signIn('admin', PASSWORD); // A session expires within a day.
      answer = await page.query(procedure, input);
    }
    if (answer.status !== 200) throw new Error(`${procedure}: ${answer.status} ${answer.error?.message}`);
    return answer.data;
  }

  async function change(procedure: string, input: object): Promise<void> {
    changes += 1;
    await admin.mutate(procedure, { ...input, reason });
  }

  let released = new Set<string>();
  return {
    async visitPage() {
      turns += 1;
      const [procedure, input] = PAGES[turns % PAGES.length] ?? [''];
      await query(procedure, input);
      await (await fetch(`${webUrl}${turns % 2 === 0 ? '/' : '/metrics'}`)).arrayBuffer();
      const holdIds = ((await query('queue.held')) as QuarantineRow[]).map(({ holdId }) => holdId);
      for (const holdId of holdIds)
        if (!released.has(holdId)) await change('queue.release', { holdId, pastRule: true });
      released = new Set(holdIds);
      if (turns % TURNS_A_CHANGE !== 0) return;
      const isNew = turns % (2 * TURNS_A_CHANGE) !== 0;
      await change(isNew ? 'people.addDomain' : 'people.removeDomain', { domain: 'second.example' });
    },
    async poll() {
      const headers = { cookie: page.cookie, [IDLE_HEADER]: '1' };
      for (const path of ['/trpc/status.overview', '/metrics', '/readyz'])
        await (await fetch(`${webUrl}${path}`, { headers })).arrayBuffer();
    },
    changes: () => changes,
  };
}
