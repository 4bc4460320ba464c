/**
 * DKIM keys in a real browser: generation, DNS check, activation and revocation; and the checks on incoming mail.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import type { DkimState } from '#node/admin/features/mail/dkim/dkim-service.ts';
import type { RunningWeb } from '#test/support/node/admin/server/running-web.ts';
import { type PageStage, pageStage } from './page-stage.ts';

describe('the DKIM and ARC page', () => {
  let stage: PageStage;
  let page: Page;
  let web: RunningWeb;
  before(async () => {
    stage = await pageStage();
    ({ page, web } = stage);
    for (const name of ['sealgate1', 'sealgate2']) {
      await web.admin.mutate('dkim.make', { domain: 'example.org' });
      await web.admin.mutate('dkim.use', { domain: 'example.org', name, unchecked: true });
    }
    await stage.signIn();
  });
  after(() => stage?.dispose());

  const confirm = async (action: string): Promise<void> => {
    const dialog = page.getByRole('dialog');
    await dialog.getByLabel('Reason').fill('new keys');
    await dialog.getByRole('button', { name: action }).click();
    await dialog.waitFor({ state: 'detached' });
  };
  const readDkimState = () => web.admin.query<DkimState>('dkim.state');
  const listKeys = async () => (await readDkimState()).domains[0]!.keys;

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
    const { records } = (await listKeys()).at(-1)!;
    web.network.resolveRecords = async (query) => ({
      kind: 'ok',
      records: records.filter(({ name }) => name === query.name).map(({ text }) => [text]),
    });
    await page.getByRole('button', { name: 'Activate keys' }).first().click();
    await confirm('Activate keys');
    await page.getByText('not active yet', { exact: true }).waitFor({ state: 'detached' });
    await page.getByRole('button', { name: 'Revoke' }).last().click();
    await confirm('Revoke');
    await page.getByText('revoked', { exact: true }).waitFor();
    assert.deepEqual(
      (await listKeys()).map(({ status }) => status),
      ['revoked', 'former', 'signing'],
    );
  });

  it('enables the checks on incoming mail', async () => {
    await page.getByLabel('outside', { exact: true }).check();
    await page.getByLabel('Sealed by').selectOption('example.org');
    await page.getByRole('button', { name: 'Save' }).click();
    await confirm('Save');
    assert.partialDeepStrictEqual((await readDkimState()).checks, {
      listeners: 'all',
      sealer: 'example.org',
    });
    assert.deepEqual(stage.browserErrors, []);
  });
});
