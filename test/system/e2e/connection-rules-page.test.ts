/**
 * Connection rules in a real browser: validating, saving and testing them; and a global limit.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import { stringify } from 'yaml';
import type { RunningWeb } from '#test/support/node/admin/server/running-web.ts';
import { journals } from '#test/support/node/history/trace-fixture.ts';
import { append } from '#test/support/node/history/tracked-messages.ts';
import { type PageStage, pageStage } from './page-stage.ts';

describe('the connection rules page', () => {
  let stage: PageStage;
  let page: Page;
  let web: RunningWeb;
  before(async () => {
    stage = await pageStage();
    ({ page, web } = stage);
    const source = stringify([
      {
        name: 'Scanner in the hall',
        peers: ['192.0.2.17'],
        listeners: ['inside'],
        senders: { allowed: ['scanner@example.org'] },
        perMinute: { mails: 20 },
      },
      { name: 'Blocked network', peers: ['203.0.113.0/24'], connect: 'refuse' },
    ]);
    await web.admin.mutate('door.setRules', { source });
    for (const spoolId of ['one', 'two', 'three'])
      append(web.layout.trace, 'receive', {
        ...journals.receive[0],
        spoolId,
        atMs: Date.now(),
        peer: '192.0.2.10',
      });
    await stage.signIn();
  });
  after(() => stage?.dispose());

  const field = (name: string) => page.getByRole('dialog').getByRole('textbox', { name, exact: true });
  const row = (text: string) => page.getByRole('row').filter({ hasText: text });
  async function save(): Promise<void> {
    await field('Reason').fill('a test');
    await page.getByRole('dialog').getByRole('button', { name: 'Save' }).click();
  }

  it("describes a rule's restrictions in words", async () => {
    await page.goto(`${web.url}/mail-flow/door`); // legacy name
    await page.waitForURL('**/mail-flow/connection-rules');
    await page.getByText('Allowed senders: scanner@example.org').waitFor();
  });

  it('blocks an IP address with a form, ahead of the other rules', async () => {
    await page.getByRole('button', { name: 'Add rule' }).click();
    await field('Name').fill('Spammer');
    await page.getByRole('dialog').getByLabel('Connection', { exact: true }).selectOption('refuse');
    await field('Client IP addresses').fill('198.51.100.300');
    await save();
    await page.getByText('“198.51.100.300” is not an IP address').waitFor();
    await stage.check('connection rule');
    await field('Client IP addresses').fill('198.51.100.30');
    await save();
    await page
      .getByRole('row')
      .nth(1)
      .filter({ hasText: 'Client 198.51.100.30' })
      .filter({ hasText: 'Reject' })
      .waitFor();
    await stage.check('connection rules table');
  });

  it('moves and edits a rule without losing its other settings, and warns before rejecting recent senders', async () => {
    await page.getByRole('button', { name: 'Edit: Scanner in the hall' }).click();
    await field('Name').fill('Own mail server');
    await field('Client IP addresses').fill('192.0.2.10');
    await page.getByLabel('Position').selectOption({ label: 'First' });
    await save();
    await page.getByText('3 messages from 192.0.2.10 on inside').waitFor();
    await page.getByLabel('Save even though').check();
    await save();
    await page
      .getByRole('row')
      .nth(1)
      .filter({ hasText: 'Own mail server' })
      .filter({ hasText: 'At most 20 messages per minute' })
      .waitFor();
  });

  it('shows the replies that a client would get', async () => {
    await page.getByLabel('Client address').fill('203.0.113.9');
    await page.getByRole('button', { name: 'Test' }).click();
    await page.getByText('Connection: 554 5.7.1 Access denied').first().waitFor();
  });

  it('saves rules only after validation, and warns before locking out the internal mail server', async () => {
    await page.getByRole('button', { name: 'Edit as YAML' }).click();
    const dialog = page.getByRole('dialog');
    const save = dialog.getByRole('button', { name: 'Save' });
    await dialog.getByLabel('Reason').fill('a new rule');
    await dialog.getByLabel('Rules (YAML)').fill('- { name: Own mail server, connect: refused }');
    await dialog.getByRole('button', { name: 'Check' }).click();
    await dialog.getByText("Line 1: 'refused' is not one of refuse, later").waitFor();
    assert.ok(await save.isDisabled());
    await dialog.getByLabel('Rules (YAML)').fill('- { name: Own mail server, connect: refuse }');
    await dialog.getByRole('button', { name: 'Check' }).click();
    await dialog.getByText('3 messages from 192.0.2.10 on inside').waitFor();
    assert.ok(await save.isDisabled());
    await stage.accessible('connection rules');
    await stage.screenshot('connection rules');
    await dialog.getByLabel('Save even though').check();
    await save.click();
    await row('All clients').getByText('Reject').waitFor();
  });

  it('changes a limit and resets it to the value from the file', async () => {
    await page.getByRole('link', { name: 'Limits', exact: true }).click();
    for (const [value, shown] of [
      ['50', /50 MB.*Set here/],
      ['', /100 MB.*Gateway settings/],
    ] as const) {
      await page.getByRole('button', { name: 'Edit: Receiving' }).click();
      await field('Maximum message size (MB)').fill(value);
      await stage.accessible('limits');
      await save();
      await row('Maximum message size').filter({ hasText: shown }).waitFor();
    }
    await row('Concurrent incoming connections').filter({ hasText: 'Gateway settings' }).waitFor();
  });

  it('reads a typed dot as a thousands separator in a count, and as a decimal point in a size', async () => {
    await page.getByRole('button', { name: 'Edit: Receiving' }).click();
    for (const [limit, typed] of [
      ['Recipients per message', '1.000'],
      ['Maximum message size (MB)', '2.5'],
    ] as const) {
      await field(limit).clear();
      await field(limit).pressSequentially(typed);
    }
    await stage.screenshot('limits dialog');
    await save();
    await row('Recipients per message').getByText('1,000').waitFor();
    await row('Maximum message size').getByText('2.5 MB').waitFor();
  });
});
