/** Steps that the tests of built-in webmail share. */
import assert from 'node:assert/strict';
import type { WebmailServerRow } from '#node/admin/features/partners/webmail/webmail-service.ts';
import { pdfStage } from './pdf-stage.ts';
import type { Gateway } from './run-gateway.ts';
import { until } from './until.ts';
import { extractWebmailPassword, type Visitor, visitorAt } from './webmail-stage.ts';

export const mia = 'mia@client.example';

export const CHOSEN = 'green piano over seven hills';
const WITHIN_MS = 120_000;

/** Waits until exactly these servers are registered and healthy, and each has everything from the others. */
export async function serversInSync(
  gateway: Pick<Gateway, 'admin' | 'output'>,
  names: readonly string[],
): Promise<readonly WebmailServerRow[]> {
  let rows: readonly WebmailServerRow[] = [];
  const isInSync = ({ health }: WebmailServerRow): boolean =>
    health?.problem === null && (health.hasAllOf?.length ?? 0) === names.length - 1;
  await until(
    async () => {
      // The admin server may be restarting.
      const found = await gateway.admin.query<WebmailServerRow[]>('webmail.servers').catch(() => null);
      rows = found ?? rows;
      return found !== null && String(rows.map(({ name }) => name)) === String(names) && rows.every(isInSync);
    },
    WITHIN_MS,
    () => `${JSON.stringify(rows, null, 1)}\n${gateway.output()}`,
  );
  return rows;
}

export function publishWebmailRules(gateway: Gateway, ...otherRules: object[]): Promise<void> {
  const encrypt = { do: 'encrypt', methods: ['webmail'], otherwise: 'back-to-sender' };
  return pdfStage(gateway).publish([
    { name: 'outgoing', when: { direction: 'outgoing' }, passes: [{ actions: [encrypt] }] },
    { name: 'replies', when: { direction: 'incoming' }, passes: [{ actions: [{ do: 'decrypt' }] }] },
    ...otherRules,
  ] as never);
}

/** Sends Mia her first message. She signs in at `url` and chooses a password, which only the servers know. */
export async function openMailbox(gateway: Gateway, url: string, subject: string): Promise<void> {
  const stage = pdfStage(gateway);
  const id = await stage.send({ to: [mia], subject });
  await gateway.arrival(mia);
  await changePassword(url, extractWebmailPassword(await stage.waitForNotice(id)), CHOSEN);
}

/** Mia signs in at `url` and changes her password. */
export async function changePassword(url: string, current: string, password: string): Promise<void> {
  const visitor = visitorAt(url);
  assert.equal((await visitor.signIn(mia, current)).status, 303);
  const token = await visitor.token('/password');
  const changed = await visitor.post('/password', { token, current, password, again: password });
  assert.equal(changed.status, 303, await changed.text());
}

/** Signs Mia in, and waits until her inbox lists all these subjects. */
export async function readInbox(url: string, ...subjects: string[]): Promise<Visitor> {
  const visitor = visitorAt(url);
  assert.equal((await visitor.signIn(mia, CHOSEN)).status, 303);
  let page = '';
  await until(
    async () => {
      page = await (await visitor.get('/inbox')).text();
      return subjects.every((subject) => page.includes(subject));
    },
    WITHIN_MS,
    () => page,
  );
  return visitor;
}
