/** Branding and notice texts in a real browser, with a live preview next to the editor, and a host name's certificate. */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { EMPTY_TEMPLATE } from '#domain/partners/pdf/template-record.ts';
import { until } from '#test/support/gateway/until.ts';
import { DESKTOP, NARROW, type PageStage, pageStage } from './page-stage.ts';

const WAIT_MS = 60_000;

describe('the notices page', () => {
  let stage: PageStage;
  before(async () => {
    stage = await pageStage({ withMail: true });
    await stage.signIn();
  });
  after(() => stage?.dispose());

  it('previews a notice as it is typed, and reports errors in its text', async () => {
    const { page, web } = stage;
    await page.goto(`${web.url}/rules`);
    await page.getByRole('tab', { name: 'Notifications' }).click();
    await page.getByLabel('Notification', { exact: true }).selectOption('acknowledge');
    await page.getByText('Encrypted (S/MIME)').waitFor();
    await page.getByLabel('Notification', { exact: true }).selectOption('delayed');
    await page.getByLabel('Text', { exact: true }).fill('Late for {recipient}');
    await page.getByText('Delay warning, English: {recipients} is missing.').waitFor();
    await stage.accessible('notices');
    await stage.screenshot('notices');
    await stage.readableInDark('notices');
    await page.getByLabel('Text', { exact: true }).fill('Late for <b>\n{recipients}');
    await page.getByText('Late for <b>', { exact: true }).waitFor();
    await page.getByText('Plain text', { exact: true }).click();
    await page.getByText('Late for <b> bob@partner.example').waitFor();
    await page.setViewportSize(NARROW);
    await stage.fitsWidth('notices');
    await stage.screenshot('notices-320');
    await page.getByRole('button', { name: 'Save templates' }).click();
    await page.getByText('New notifications will use these templates').waitFor();
    await page.getByRole('button', { name: 'Restore default texts' }).waitFor();
    assert.equal(await page.getByLabel('Notification', { exact: true }).inputValue(), 'delayed');
    assert.match(await page.getByLabel('Text', { exact: true }).inputValue(), /^Late for <b>/);
  });

  it("previews a domain's unsaved branding as HTML, sends a test and saves it", async () => {
    const { page, web } = stage;
    await page.setViewportSize(DESKTOP);
    await page.goto(`${web.url}/rules`);
    await page.getByRole('tab', { name: 'Notifications' }).click();
    await page.getByLabel('Mail domain').selectOption('example.org');
    await page.getByLabel('Organisation name').fill('Harper <Lane>');
    await page.getByLabel('Colour', { exact: true }).fill('#7a1428');
    await page.getByLabel('Telephone').fill('+44 20 7946 0000');
    await page.getByLabel('Webmail URL of this domain').fill('https://secure.harper.example/');
    const preview = page.getByRole('region', { name: 'Preview' });
    await preview.getByText('secure.harper.example').waitFor();
    const heading = preview.getByText('Harper <Lane>', { exact: true }).first();
    assert.equal(await heading.evaluate((cell) => getComputedStyle(cell).fontWeight), '700');
    await stage.accessible('branding');
    await page.getByText('Dark mode', { exact: true }).click();
    await stage.screenshot('branding');
    await page.getByLabel('Send a test to').fill('me@example.org');
    await page.getByRole('button', { name: 'Send test' }).click();
    await page.getByText('The test message to me@example.org is queued.').waitFor();
    await page.getByRole('button', { name: 'Save templates' }).click();
    await page.getByText('New notifications will use these templates').waitFor();
    await until(
      () => web.delivered.some(({ recipients }) => recipients.includes('me@example.org')),
      WAIT_MS,
      () => 'no test message',
    );
    assert.partialDeepStrictEqual(await web.admin.query('pdf.templates'), [
      { domain: 'example.org', template: { company: 'Harper <Lane>' } },
    ]);
    assert.deepEqual(stage.browserErrors, []);
  });

  it("orders a certificate for a domain's host name", async () => {
    const { page, web } = stage;
    await page.setViewportSize(DESKTOP);
    const host = 'secure.kern.example';
    await web.admin.mutate('people.addDomain', { domain: 'kern.example' });
    const template = { ...EMPTY_TEMPLATE, webmailUrl: `https://${host}/` };
    await web.admin.mutate('pdf.setTemplate', { domain: 'kern.example', template });
    await page.goto(`${web.url}/system/certificates`);
    const card = page.getByRole('region', { name: host });
    await card.getByText('Links in messages from kern.example use this host name.').waitFor();
    await card.getByRole('button', { name: 'Order via ACME' }).click();
    await page.getByLabel('I agree to this CA’s terms').check();
    await stage.screenshot('host certificate');
    await page.getByRole('dialog').getByRole('button', { name: 'Order', exact: true }).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    assert.partialDeepStrictEqual(await web.admin.query('serverCertificates.list'), {
      hosts: [{ server: 'webmail', host, shared: { acme: { names: [host] } } }],
    });
  });
});
