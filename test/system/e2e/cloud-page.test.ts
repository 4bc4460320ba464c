/**
 * The cloud mail server setup guide in a real browser: each step for Exchange Online, and the settings for Google
 * Workspace.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import { cloudServerDecider, cloudServerStream } from '#domain/mail/cloud/cloud-server.ts';
import { defaultHosts } from '#domain/mail/cloud-setup/default-hosts.ts';
import { perform } from '#node/admin/server/api/service-deps.ts';
import { readDownload } from '#test/support/e2e/browser.ts';
import { ANNA, PETRA } from '#test/support/node/admin/server/seed.ts';
import { serverFiles } from '#test/support/node/admin/server/server-files.ts';
import { journals } from '#test/support/node/history/trace-fixture.ts';
import { append, traceMessage } from '#test/support/node/history/tracked-messages.ts';
import { DESKTOP, NARROW, type PageStage, PHONE, pageStage } from './page-stage.ts';

describe('the cloud mail servers page', () => {
  let stage: PageStage;
  let page: Page;
  before(async () => {
    stage = await pageStage();
    ({ page } = stage);
    const { admin } = stage.web;
    for (const domain of ['school.example', 'branch.example'])
      await admin.mutate('people.addDomain', { domain });
    const add = (name: string, kind: 'exchange-online' | 'google-workspace', domain: string, more = {}) =>
      admin.mutate('cloud.add', {
        name,
        settings: { kind, domains: [domain], ...defaultHosts(kind, domain), ...more },
      });
    await add('office', 'exchange-online', 'example.org', {
      tenantId: 'b32d39e2-3702-4ff5-9628-31358774c091',
    });
    await add('school', 'google-workspace', 'school.example');
    await stage.signIn();
  });
  after(() => stage?.dispose());

  it('lists the servers and adds another', async () => {
    await page.getByRole('link', { name: 'Mail flow' }).click();
    await page.getByRole('link', { name: 'Cloud mail', exact: true }).click();
    await page.getByRole('row', { name: /Exchange Online \(Microsoft 365\).*example\.org/ }).waitFor();
    await page.getByRole('button', { name: 'Connect mail server' }).click();
    await page.getByLabel('Short name').fill('branch');
    await page.getByLabel(/^Mail domains hosted/).fill('branch.example');
    await page.getByLabel('MX host at Microsoft').fill('example-org.mail.protection.outlook.com');
    await page.getByLabel('Tenant ID').fill('a32d39e2-3702-4ff5-9628-31358774c091');
    await stage.accessible('a new cloud server');
    await stage.screenshot('a new cloud server');
    await page.getByRole('button', { name: 'Next' }).click();
    await page.getByRole('heading', { name: 'branch', exact: true }).waitFor();
    assert.deepEqual(stage.web.deps.models.cloudServers.get('branch')?.settings.domains, ['branch.example']);
  });

  it('offers the script only once there is a certificate', async (t) => {
    const files = serverFiles();
    t.after(files.remove);
    const buffer = Buffer.concat([files.read('server.pem'), files.read('server.key')]);
    await page.goto(`${stage.web.url}/mail-flow/cloud/office`);
    const script = page.getByRole('button', { name: 'Download script', exact: true });
    await script.waitFor();
    assert.equal(await script.isDisabled(), true);
    await page
      .locator('input[type=file]')
      .setInputFiles({ name: 'gateway.pem', mimeType: 'text/plain', buffer });
    await page.getByText('gateway.example.org, until').waitFor();
    const [download] = await Promise.all([page.waitForEvent('download'), script.click()]);
    assert.equal(download.suggestedFilename(), 'sealgate-office-connect.ps1');
    assert.match((await readDownload(download)).toString(), /New-OutboundConnector/);
    await page.getByText('If the connector is reported as disabled').click();
    await page.getByText('Please enable an inbound connector').waitFor();
    await stage.accessible('a cloud server');
    await stage.screenshot('a cloud server');
  });

  it('orders the certificate via ACME for its current name, and stops the renewal', async () => {
    const findOrder = () => stage.web.deps.models.sharedCertificates.get('cloud/office').order;
    await page.getByRole('button', { name: 'Order via ACME' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByLabel('ACME directory URL').fill('https://ca.example/directory');
    await dialog.getByLabel('I agree to this CA’s terms').check();
    await stage.accessible('ordering a tenant certificate');
    await stage.screenshot('ordering a tenant certificate');
    await dialog.getByRole('button', { name: 'Order', exact: true }).click();
    await page
      .getByText(/ca\.example\/directory/)
      .first()
      .waitFor();
    assert.deepEqual(findOrder()?.names, ['gateway.example.org']);
    await dialog.waitFor({ state: 'hidden' });
    await stage.screenshot('an ordered tenant certificate');
    const stop = page.getByRole('button', { name: 'Stop renewal' });
    await stop.click();
    await dialog.getByRole('button', { name: 'Stop renewal' }).click();
    await page
      .getByText(/ca\.example\/directory/)
      .first()
      .waitFor({ state: 'hidden' });
    assert.equal(findOrder(), null);
  });

  it('shows the result of a test message, and what to do if it was rejected', async (t) => {
    const { web } = stage;
    const host = 'example-org.mail.protection.outlook.com';
    // The real one would connect to Microsoft.
    t.mock.method(web.services.cloud, 'sendBounce', async () => {
      await perform(
        web.deps,
        cloudServerDecider,
        cloudServerStream('office'),
        { type: 'PassCloudTest', test: 'bounce-in' },
        web.asActor(),
      );
      return { taken: true, host, answer: '250 2.6.0 Queued' };
    });
    await page.getByLabel('Sender address').fill('anna@example.org');
    await page.getByRole('button', { name: 'Find message' }).first().click();
    await page.getByText('Message not found yet').waitFor();
    const spoolId = 'gateway-1.1.01JDC0A0000000000000000001';
    traceMessage(web.layout.trace, {
      spoolId,
      atMs: Date.now(),
      from: ANNA,
      to: { [PETRA]: 'clear' },
      cloud: 'office',
      event: 'deferred',
    });
    const rejection = {
      event: 'bounced',
      nextHop: host,
      reply: '550 5.7.64 TenantAttribution; Relay Access Denied SMTP',
    };
    append(web.layout.trace, 'send', {
      ...journals.send[0],
      ...rejection,
      atMs: Date.now() + 1,
      traceId: spoolId,
      queueId: `${spoolId}.0.0123456789ab`,
    });
    // The page keeps polling.
    await page.getByText('Exchange Online does not recognise the gateway').waitFor();
    await page.getByText('550 5.7.64 TenantAttribution').waitFor();
    await stage.screenshot('a refused test mail');
    await page.getByLabel('To a cloud mailbox').fill('anna@example.org');
    const enableReturnRoute = page.getByRole('button', { name: 'Enable return route' });
    assert.equal(await enableReturnRoute.isDisabled(), true);
    await page.getByRole('button', { name: 'Send test bounce' }).click();
    await page.getByText('Accepted by the cloud').waitFor();
    await enableReturnRoute.click();
    await page.getByLabel('Reason').fill('all tests have passed');
    await page.getByRole('dialog').getByRole('button', { name: 'Enable return route' }).click();
    await page.getByRole('dialog').waitFor({ state: 'hidden' });
    await page.getByRole('button', { name: 'Disable return route' }).waitFor();
    await page.setViewportSize(PHONE);
    await stage.fitsWidth('a cloud server in use');
    await page.setViewportSize(DESKTOP);
  });

  it('rotates a secret, and offers to remove the old one', async () => {
    const { outgoing } = await stage.web.services.cloud.getSecrets({ name: 'office' });
    await page.getByRole('button', { name: 'Show secrets' }).click();
    await page.getByText(outgoing).waitFor();
    await stage.screenshot('secret words');
    await page.getByRole('button', { name: 'Rotate secret' }).first().click();
    await page.getByLabel('Reason').fill('somebody has left');
    await page.getByRole('dialog').getByRole('button', { name: 'Rotate secret' }).click();
    await page.getByRole('button', { name: 'Remove old secret' }).waitFor();
    assert.equal(await page.getByText(outgoing).count(), 0);
  });

  it('shows the Google settings with the values to copy', async () => {
    await page.goto(`${stage.web.url}/mail-flow/cloud/school`);
    await page.getByRole('button', { name: 'Show settings' }).click();
    await page.getByText('X-Sealgate-From-Inside').waitFor();
    await stage.check('settings of Google', NARROW);
    await stage.readableInDark('settings of Google');
    assert.deepEqual(stage.browserErrors, []);
  });
});
