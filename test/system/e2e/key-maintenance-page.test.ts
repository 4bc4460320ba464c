/**
 * Key store maintenance in a real browser: external CAs, owner notifications and CSRs.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import type { PendingCa } from '#node/admin/features/pki/authorities/other-cas.ts';
import { openJournal } from '#node/admin/features/pki/imports/import-journal.ts';
import { opensslCa } from '#test/support/gateway/openssl-ca.ts';
import type { RunningWeb } from '#test/support/node/admin/server/running-web.ts';
import { ANNA, addSmimeKeys, addUsers, policyState } from '#test/support/node/admin/server/seed.ts';
import { eventually, sendSignedToAnna } from '#test/support/node/admin/server/seed-mail.ts';
import { type PageStage, pageStage } from './page-stage.ts';

describe('the admin UI for keys and certificates', () => {
  let stage: PageStage;
  let page: Page;
  let web: RunningWeb;
  before(async () => {
    stage = await pageStage({ withMail: true });
    ({ page, web } = stage);
    await stage.signIn();
  });
  after(() => stage?.dispose());

  it('offers a CA that arrived with signed mail, with its fingerprint', async (t) => {
    const authority = opensslCa('Landesverwaltung Beispielhausen am Neckar');
    t.after(authority.remove);
    await sendSignedToAnna(web, authority, 'referat-vier.grundsatzfragen@verwaltung.example');
    const { id } = await eventually(
      'no CA was seen',
      async () => (await web.admin.query<PendingCa[]>('authorities.undecided'))[0],
    );
    await page.goto(`${web.url}/certificates/trusted`);
    const row = page
      .getByRole('table', { name: 'Unknown CAs' })
      .getByRole('row', { name: 'verwaltung.example' });
    await row.getByRole('button', { name: 'Trust' }).click();
    await page
      .getByRole('dialog')
      .getByText(id.replace(/^smime.(.{4})(.{4}).*/, '$1 $2'))
      .waitFor();
    await page.getByLabel('Reason').fill('read out by their office');
    await stage.check('trust an authority');
    await page.getByRole('dialog').getByRole('button', { name: 'Trust' }).click();
    await row.waitFor({ state: 'detached' });
    assert.partialDeepStrictEqual(await web.admin.query('authorities.private'), [{ id, state: 'trusted' }]);
    assert.equal((await web.lastChange())?.reason, 'read out by their office');
  });

  it('creates a CSR, and shows when the key was last used', async () => {
    await addUsers(web);
    const [certificateId] = await addSmimeKeys(web);
    await page.goto(`${web.url}/certificates/${certificateId}`);
    await page.getByText('Last protected message').first().waitFor();
    await stage.check('own certificate');
    await page.getByRole('button', { name: 'Create CSR' }).click();
    await page.getByLabel('Reason').fill('public certificate');
    await stage.check('request by file');
    const download = page.waitForEvent('download');
    await page.getByRole('button', { name: 'Download CSR' }).click();
    assert.equal((await download).suggestedFilename(), `${ANNA}.csr`);
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await page.getByRole('button', { name: 'Install certificate' }).click();
    await page.getByRole('dialog').getByText('Bulk import (ZIP').waitFor();
    await page.keyboard.press('Escape');
  });

  it('disables the notifications to owners', async () => {
    await page.goto(`${web.url}/certificates/ending`);
    await page.getByLabel('Notify owners by email').waitFor();
    await page.getByRole('switch', { name: 'Notify owners by email' }).click();
    await eventually(
      'the notifications are still enabled',
      async () => !(await web.admin.query<{ wanted: boolean }>('certificates.ownerNotices')).wanted,
    );
  });

  it('shows which import was interrupted by a restart', async () => {
    const head = { fileName: 'partners.zip', startedAtMs: Date.now() };
    const journal = openJournal(join(web.layout.web, 'imports'), Buffer.from('partners'), head);
    for (const file of [0, 1, 2]) journal.add(file, []);
    await page.goto(`${web.url}/certificates/import`);
    await page.getByText('3 files processed').waitFor();
  });

  it('has the option for attached key files on the policy page', async () => {
    await page.goto(`${web.url}/rules`);
    await page.getByRole('tab', { name: 'Settings' }).click();
    await page.getByRole('switch', { name: 'Remove them from the message' }).click();
    await stage.check('rules for all mails');
    await page.getByRole('button', { name: 'Save draft' }).click();
    await page.getByText('There is an unpublished draft').waitFor();
    assert.equal((await policyState(web)).draft?.book.detachKeys, true);
    assert.deepEqual(stage.browserErrors, []);
  });
});
