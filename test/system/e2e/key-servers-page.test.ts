/**
 * Key servers in a real browser: one is added and saved with a reason, and another is queried manually.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import type { RunningWeb } from '#test/support/node/admin/server/running-web.ts';
import { PETRA, partnerCertificate } from '#test/support/node/admin/server/seed.ts';
import { type PageStage, pageStage } from './page-stage.ts';

describe('the key servers page', () => {
  let stage: PageStage;
  let page: Page;
  let web: RunningWeb;
  const { certificate } = partnerCertificate(PETRA);
  before(async () => {
    stage = await pageStage();
    ({ page, web } = stage);
    const sources = [
      {
        kind: 'ldap',
        name: 'Partner directory',
        server: 'ldap://directory.partner.example',
        base: 'dc=partner,dc=example',
        addresses: ['partner.example'],
      },
      { kind: 'wkd', name: 'Web servers of partners', vouches: true },
    ];
    await web.admin.mutate('keySearch.set', { search: { sources }, reason: 'test' });
    const attributes = { usercertificate: [certificate.der] };
    web.network.searchDirectory = async () => ({ kind: 'ok', entries: [{ dn: 'cn=Petra', attributes }] });
    const timeout = async () => ({ kind: 'timeout', detail: 'no answer within 10000 ms' }) as const;
    Object.assign(web.network, { get: timeout, exchange: timeout });
    await stage.signIn();
  });
  after(() => stage?.dispose());

  it('adds a directory with its required fields, and saves the list with a reason', async () => {
    await page.goto(`${web.url}/certificates`);
    await page.getByRole('link', { name: 'Key servers' }).click();
    await page.getByText('Partner directory').first().waitFor();
    await stage.screenshot('key servers');
    await page.getByRole('button', { name: 'Add', exact: true }).click();
    await page.getByRole('menuitem', { name: 'Directory (LDAP)' }).click();
    await page.getByLabel(/^Name/).fill('Ministry');
    await page.getByLabel(/^Server/).fill('ldap://ldap.ministry.example');
    await page.getByLabel('Only for these addresses').fill('ministry.example, .ministry.example');
    await stage.accessible('a key server');
    await stage.screenshot('a key server');
    await page.getByRole('button', { name: 'Done' }).click();
    await page.getByText('for ministry.example, .ministry.example').waitFor();
    await page.getByRole('button', { name: 'Save key servers' }).click();
    await page.getByLabel('Reason').fill('their directory is public');
    await page.getByRole('dialog').getByRole('button', { name: 'Save key servers' }).click();
    await page.getByText('Saved').waitFor();
  });

  it("shows each server's keys for an address, and imports one", async () => {
    await page.goto(`${web.url}/certificates/servers`);
    await page.getByLabel('Email address').fill('petra@partner.example');
    await page.getByRole('main').getByRole('button', { name: 'Search' }).click();
    await page.getByText(/No result: .*no answer within 10000 ms/).waitFor();
    await stage.accessible('keys found');
    await stage.screenshot('keys found');
    await page.getByRole('button', { name: 'Import' }).click();
    await page.getByLabel('Reason').fill('compared by telephone');
    await page.getByRole('dialog').getByRole('button', { name: 'Import' }).click();
    await page.getByText('Imported').first().waitFor();
    assert.ok(web.deps.models.certificates.get(certificate.sha256));
  });
});
