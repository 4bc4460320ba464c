/**
 * Connection rules in a real browser: validating, saving and testing them; and a global limit.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import type { RunningWeb } from '../../support/node/admin/server/running-web.ts';
import { type PageStage, pageStage } from './page-stage.ts';

describe('the connection rules page', () => {
  let stage: PageStage;
  let page: Page;
  let web: RunningWeb;
  before(async () => {
    stage = await pageStage();
    ({ page, web } = stage);
    await stage.signIn();
  });
  after(() => stage?.dispose());

  it('describes the rules, and shows the limits with their source', async () => {
    await page.goto(`${web.url}/mail-flow/door`);
    await page.getByText('Allowed senders: scanner@example.org').waitFor();
    await page.getByText('Recipients per message: 200').waitFor();
  });

  it('shows the replies that a client would get', async () => {
    await page.getByLabel('Client address').fill('203.0.113.9');
    await page.getByRole('button', { name: 'Test' }).click();
    await page.getByText('Connection: 554 5.7.1 Access denied').waitFor();
  });

  it('saves rules only after validation, and warns before locking out the internal mail server', async () => {
    await page.getByRole('button', { name: 'Edit rules' }).click();
    const dialog = page.getByRole('dialog');
    const save = dialog.getByRole('button', { name: 'Save' });
    await dialog.getByLabel('Reason').fill('a new rule');
    await dialog.getByLabel('Rules (YAML)').fill('- { name: Own mail server, connect: refused }');
    await dialog.getByRole('button', { name: 'Check' }).click();
    await dialog.getByText("Line 1: 'refused' is not one of refuse, later").waitFor();
    assert.ok(await save.isDisabled());
    await dialog.getByLabel('Rules (YAML)').fill('- { name: Own mail server, connect: refuse }');
    await dialog.getByRole('button', { name: 'Check' }).click();
    await dialog.getByText('1204 messages from 192.0.2.10 on inside').waitFor();
    assert.ok(await save.isDisabled());
    await stage.accessible('connection rules');
    await stage.shot('connection rules');
    await dialog.getByLabel('Save even though').check();
    await save.click();
    await page.getByText('Reject connections').waitFor();
  });

  it('changes a limit and resets it to the value from the file', async () => {
    for (const [value, shown] of [
      ['50', 'Maximum message size (MB): 50'],
      ['', 'Maximum message size (MB): 100'],
    ] as const) {
      await page.getByRole('button', { name: 'Edit: Maximum message size (MB)' }).click();
      await page.getByLabel('Value').fill(value);
      await page.getByLabel('Reason').fill('large plans');
      await stage.accessible('limit');
      await page.getByRole('dialog').getByRole('button', { name: 'Save' }).click();
      await page.getByText(shown).waitFor();
    }
  });

  it('reads a typed dot as a thousands separator in a count, and as a decimal point in a size', async () => {
    for (const [limit, typed, shown] of [
      ['Recipients per message', '1.000', '1,000'],
      ['Maximum message size (MB)', '2.5', '2.5'],
    ] as const) {
      await page.getByRole('button', { name: `Edit: ${limit}` }).click();
      await page.getByLabel('Value').clear();
      await page.getByLabel('Value').pressSequentially(typed);
      await page.getByLabel('Reason').fill('newsletter');
      await page.getByRole('dialog').getByRole('button', { name: 'Save' }).click();
      await page.getByText(`${limit}: ${shown}`).waitFor();
    }
  });
});
