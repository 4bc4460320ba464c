/** The monitoring page in a real browser: traffic, alert channels and expiring items. */
import assert from 'node:assert/strict';
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import type { Page } from 'playwright-core';
import { createAlert } from '#node/admin/server/api/alert-source.ts';
import { PASSWORD } from '#test/support/node/admin/server/running-web.ts';
import { PARTNER_CA, toPem } from '#test/support/node/admin/server/seed.ts';
import { type PageStage, pageStage } from './page-stage.ts';

let stage: PageStage;
let page: Page;
before(async () => {
  stage = await pageStage();
  ({ page } = stage);
  // Seventy rejections over the last twenty hours, and seven from three days ago.
  const agesInHours = [...Array.from({ length: 70 }, (_, n) => (n * n) % 20), ...Array(7).fill(72)];
  const lines = agesInHours.map(
    (ago) => `${JSON.stringify({ atMs: Date.now() - ago * 3_600_000, event: 'refused' })}\n`,
  );

  appendFileSync(join(stage.web.layout.trace, 'receive.jsonl'), lines.join(''));
  await stage.signIn();
});
after(() => stage?.dispose());

it('charts the traffic of the selected period', async () => {
  await page.goto(`${stage.web.url}/reports`);
  const plot = page.getByRole('region', { name: 'SMTP rejections' });
  await plot.getByText('Rejected 77').waitFor();
  await page.getByLabel('Period').selectOption('24h');
  await plot.getByText('Rejected 70').waitFor();
});

it('adds, tests and removes a channel, and shows one that fails', async (t) => {
  const alarm = createAlert('amber', 'queue-stuck', { count: 3, hours: 2 });
  const record = { alarm, sinceMs: Date.now() - 7_200_000, endedAtMs: Date.now() - 3_600_000 };
  t.mock.method(stage.web.deps.alertMonitor, 'history', () => [record]);
  const { admin, network } = stage.web;
  await admin.mutate('alarms.setChannel', { name: 'chat', kind: 'webhook', target: 'https://chat.example' });
  network.post = async () => ({ kind: 'failed', status: 503, detail: 'status 503' });
  await page.goto(`${stage.web.url}/system/alarms`);
  await page.getByRole('button', { name: 'Send a test: chat' }).click();
  await page.getByText('Not sent: status 503').waitFor();
  await page.getByText('3 messages are in the queue, the oldest for 2 h').waitFor();
  await stage.check('alarms');
  await page.getByRole('button', { name: 'Add a channel' }).click();
  await page.getByLabel('Name').fill('Night shift');
  await page.getByRole('radio', { name: 'Webhook' }).check();
  await page.getByLabel('Address').fill('https://pager.example');
  await page.getByLabel('Reason').fill('on call');
  const buffer = Buffer.from(toPem(PARTNER_CA));
  await page.locator('input[type=file]').setInputFiles({ name: 'ca.pem', mimeType: 'text/plain', buffer });
  await stage.accessible('alarm channel');
  await stage.screenshot('alarm channel');
  const saveRequest = page.waitForRequest(/alarms\.setChannel/);
  await page.getByRole('dialog').getByRole('button', { name: 'Save' }).click();
  assert.ok((await saveRequest).postData()?.includes(`"trusted":{"base64":"${buffer.toString('base64')}"}`));
  await page.getByRole('button', { name: 'Remove: night-shift' }).click();
  await page.getByLabel('Reason').fill('no more');
  await page.getByRole('dialog').getByRole('button', { name: 'Remove' }).click();
  await page.getByText('https://pager.example').waitFor({ state: 'detached' });
});

it('shows a CA operator expiring items but no mail figures, and warns if there is no mail domain', async () => {
  await stage.web.admin.mutate('alarms.removeChannel', { name: 'chat' });
  await stage.web.admin.mutate('people.removeDomain', { domain: 'example.org', reason: 'test' });
  await stage.web.addOperator('carl', ['ca-operator']);
  await page.context().clearCookies();
  await page.goto(stage.web.url);
  await page.locator('input[autocomplete=username]').fill('carl');
  await page.locator('input[autocomplete=current-password]').fill(PASSWORD);
  await page.keyboard.press('Enter');
  await page.getByText('Not ready for mail').waitFor();
  await page.getByRole('link', { name: /^Expiring keys/ }).waitFor();
  assert.equal(await page.getByText('Outgoing encrypted').count(), 0);
  assert.deepEqual(stage.browserErrors, []);
});
