/**
 * Domain key discovery in a real browser.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import { HTTPS_POINTER } from '#domain/pki/discovery/statement.ts';
import type {
  DiscoveryState,
  DomainPublicationRow,
} from '#node/admin/features/pki/discovery/discovery-service.ts';
import { type RunningWeb, runningWeb } from '#test/support/node/admin/server/running-web.ts';
import { addSmimeKeys } from '#test/support/node/admin/server/seed.ts';
import { type PageStage, pageStage } from './page-stage.ts';

/** The documents that the domains serve, by URL. */
const documents = new Map<string, string>();

async function publish(web: RunningWeb, domain: string): Promise<DomainPublicationRow> {
  await addSmimeKeys(web, domain);
  const publication = await web.admin.mutate<DomainPublicationRow>('discovery.publish', { domain });
  documents.set(publication.url, publication.document);
  return publication;
}

/** Each call starts a new gateway, which has another signing key. */
async function publishAsPartner(aheadMs: number): Promise<string> {
  const partner = await runningWeb();
  partner.advance(aheadMs);
  await partner.admin.mutate('people.addDomain', { domain: 'partner.example' });
  const { signingKey } = await publish(partner, 'partner.example');
  await partner.dispose();
  return signingKey;
}

describe('the domain key discovery page', () => {
  let stage: PageStage;
  let page: Page;
  let firstKey: string;
  const readDiscoveryState = () => stage.web.admin.query<DiscoveryState>('discovery.state');
  before(async () => {
    stage = await pageStage();
    ({ page } = stage);
    const { admin, network } = stage.web;
    network.lookUpDns = async () => ({ kind: 'ok', validated: true, records: [Buffer.from(HTTPS_POINTER)] });
    network.exchange = async ({ url }) => ({
      kind: 'ok',
      status: 200,
      headers: {},
      bytes: Buffer.from(documents.get(url) ?? ''),
    });
    await admin.mutate('discovery.configure', {
      settings: { enabled: true, only: [], except: [] },
      reason: 'test',
    });
    await publish(stage.web, 'example.org');
    await admin.mutate('people.addDomain', { domain: 'example.net' });
    await addSmimeKeys(stage.web, 'example.net');
    firstKey = await publishAsPartner(-60_000);
    await admin.mutate('discovery.lookUp', { domain: 'partner.example' });
    await publishAsPartner(0);
    await admin.mutate('discovery.lookUp', { domain: 'partner.example' });
    await stage.signIn();
    await page.goto(`${stage.web.url}/certificates/discovery`);
  });
  after(() => stage?.dispose());

  async function confirm(name: string): Promise<void> {
    await page.getByRole('button', { name, exact: true }).click();
    await page.getByLabel('Reason').fill('agreed by phone');
    await page.getByRole('dialog').getByRole('button', { name, exact: true }).click();
    await page.getByLabel('Reason').waitFor({ state: 'detached' });
  }

  it("approves a partner's new signing key", async () => {
    await page.getByText('New signing key, pending review').waitFor();
    await page.getByRole('button', { name: 'Check' }).click();
    await page.getByText('HTTPS: the current statement').waitFor();
    await stage.check('domain key discovery');
    await stage.readableInDark('domain key discovery');
    const oldKey = page.getByText(`Signing key:${firstKey.replace(/.{4}/g, ' $&')}`);
    const details = page.getByRole('row', { name: 'pending review' }).getByRole('button').first();
    const domain = (await details.textContent()) ?? '';
    await details.click();
    await oldKey.waitFor();
    await page.keyboard.press('Escape');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await confirm('Approve');
    await page.getByRole('button', { name: domain }).click();
    await page.getByRole('dialog').getByText('Signing key:').waitFor();
    await oldKey.waitFor({ state: 'detached' });
  });

  it("shows the result of looking up a partner's domain", async () => {
    await page.reload();
    await page.getByLabel("Partner's domain").fill('partner.example');
    await page.getByRole('button', { name: 'Look up now' }).click();
    await page.getByText('DNSSEC: no DNS record').waitFor();
  });

  it('saves the domains to discover', async () => {
    await page.getByLabel('Only these domains').fill('partner.example');
    await confirm('Save');
    await page.getByRole('button', { name: 'Save' }).first().waitFor({ state: 'detached' });
    assert.deepEqual((await readDiscoveryState()).settings.only, ['partner.example']);
  });

  it('publishes a domain and shows its DNS records', async () => {
    await confirm('Publish');
    await page.getByRole('dialog').getByText('_mail-domain-key.example.net.').first().waitFor();
    await stage.check('domain key records');
  });
});
