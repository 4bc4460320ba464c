/**
 * DKIM keys in a real browser: generation, DNS check, activation and revocation; and the checks on incoming mail.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import type { RunningWeb } from '../../support/node/admin/server/running-web.ts';
import { type PageStage, pageStage } from './page-stage.ts';

describe('the DKIM and ARC page', () => {
  let stage: PageStage;
  let page: Page;
  let web: RunningWeb;
  before(async () => {
    stage = await pageStage();
    ({ page, web } = stage);
    await stage.signIn();
  });
  after(() => stage?.dispose());

  const confirm = async (action: string): Promise<void> => {
    const dialog = page.getByRole('dialog');
    await dialog.getByLabel('Reason').fill('new keys');
    await dialog.getByRole('button', { name: action }).click();
    await dialog.waitFor({ state: 'detached' });
  };
  const done = (): string[] => web.state.commands.map(({ name }) => name);

  it('shows which keys sign, and the DNS records of all keys', async () => {
    await page.getByRole('link', { name: 'Mail flow' }).click();
    await page.getByRole('link', { name: 'DKIM and ARC' }).click();
    await page.getByText('sealgate2-ed._domainkey.example.org').waitFor();
  });

  it('generates the next keys, checks them in DNS, and activates them', async () => {
    await page.getByRole('button', { name: 'Generate new keys' }).click();
    await confirm('Generate keys');
    await page.getByText('not active yet', { exact: true }).waitFor();
    await page.getByRole('button', { name: 'Check DNS' }).first().click();
    await page.getByText('not published yet').first().waitFor();
    await page.getByRole('button', { name: 'Activate keys' }).first().click();
    await confirm('Activate keys');
    await page.getByText('not active yet', { exact: true }).waitFor({ state: 'detached' });
    await page.getByRole('button', { name: 'Revoke' }).last().click();
    await confirm('Revoke');
    await page.getByText('revoked', { exact: true }).waitFor();
    const steps = ['make DKIM keys', 'use DKIM keys', 'revoke DKIM keys'];
    assert.deepEqual(
      done().filter((name) => name.includes('DKIM')),
      steps,
    );
  });

  it('enables the checks on incoming mail', async () => {
    await page.getByLabel('outside', { exact: true }).check();
    await page.getByLabel('Sealed by').selectOption('example.org');
    await page.getByRole('button', { name: 'Save' }).click();
    await confirm('Save');
    assert.ok(done().includes('choose mail checks'));
    assert.deepEqual(stage.complaints, []);
  });
});
