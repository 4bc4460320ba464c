/**
 * Builds a content rule with a route in the rule editor and tests it, in Chromium against a real gateway.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import type { Locator, Page } from 'playwright-core';
import type { RuleSetState } from '#node/admin/features/policy/rules/policy-types.ts';
import { type OpenClusterPage, openClusterPage } from '#test/cluster/cluster-page.ts';
import { accessible, fitsWidth, readableInDark } from '#test/support/e2e/page-checks.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';

const SCREENSHOTS = process.env.SEALGATE_TEST_SCREENSHOTS;
let gateway: Gateway;
let browser: OpenClusterPage;
let page: Page;
let dialog: Locator;

before(async () => {
  gateway = await runGateway();
  await addOurDomain(gateway, 'example.org');
  browser = await openClusterPage(gateway, 'administrator');
  ({ page } = browser);
  page.setDefaultTimeout(45_000);
  dialog = page.getByRole('dialog');
});
after(async () => {
  await browser?.dispose();
  await gateway?.remove();
});

const press = (name: string) => page.getByRole('button', { name, exact: true }).last().click();
const field = (name: string) => dialog.getByRole('textbox', { name, exact: true });

async function checkPage(name: string): Promise<void> {
  const shot = async (suffix: string): Promise<void> => {
    if (SCREENSHOTS) await page.screenshot({ path: join(SCREENSHOTS, `${name}${suffix}.png`) });
  };
  await page.setViewportSize({ width: 360, height: 2400 });
  await fitsWidth(page, name);
  await readableInDark(page, name, () => shot('-phone'));
  await page.setViewportSize({ width: 1280, height: 1500 });
  await accessible(page, name);
  await shot('');
}

async function addAction(action: string): Promise<void> {
  await press('Add action');
  await dialog.getByLabel('Action', { exact: true }).last().selectOption(action);
}

it('adds a route for rules', async () => {
  await page.goto(`${gateway.webUrl}/mail-flow/routes`);
  await press('Add route for rules');
  await field('Name').fill('clinic');
  await field('Server').fill('127.0.0.1');
  await press('Save');
  await dialog.waitFor({ state: 'detached' });
  await page.getByRole('table', { name: 'Routes for rules' }).getByText('clinic').waitFor();
  await checkPage('named-routes');
});

it('reports a bad pattern as it is typed, and requires a choice for unreadable content', async () => {
  await page.goto(`${gateway.webUrl}/rules`);
  await press('Add rule');
  await page.getByRole('menuitem', { name: 'Encrypt on confidential content' }).click();
  await dialog.getByLabel('IBAN').check();
  await dialog.getByLabel('Words and lists').first().pressSequentially('discharge letter,');
  await field('Patterns').fill('PAT-1');
  await dialog.getByText('write a pattern between slashes').waitFor();
  await field('Patterns').fill('/PAT-\\d{7}/\n');
  await dialog.getByText('write a pattern between slashes').waitFor({ state: 'detached' });
  await field('Minimum number of hits').fill('2');
  await dialog.getByLabel('Subject', { exact: true }).uncheck();
  await press('Publish');
  await dialog.getByText('Enter a value for every condition.').waitFor();
  await dialog.getByLabel('If a part cannot be read').selectOption('hold');
});

it('saves the rule with scan, tls and route', async () => {
  await addAction('scan');
  await dialog.getByLabel('If a virus is found').selectOption('back-to-sender');
  await dialog.getByText('backscatter').waitFor();
  await addAction('route');
  await dialog.getByLabel('Route', { exact: true }).selectOption('clinic');
  await dialog.getByLabel('Methods, in order of preference').selectOption('smime,openpgp,tls,pdf');
  await checkPage('content-rule');
  await press('Done');
  await press('Save draft');
  await page.getByText('There is an unpublished draft').waitFor();
  await page.getByText('Monitor mode: not carried out').waitFor();
  await page.getByText('at least 2 hits for: IBAN, /PAT-\\d{7}/, “discharge letter”').waitFor();
  await checkPage('content-rule-table');
  const { draft } = await gateway.admin.query<RuleSetState>('policy.state');
  const rule = draft?.book.rules.find(({ monitor }) => monitor);
  const content = {
    words: ['discharge letter'],
    patterns: ['/PAT-\\d{7}/'],
    detectors: ['iban'],
    atLeast: 2,
    in: ['body', 'attachments'],
    unreadable: 'hold',
  };
  assert.deepEqual(rule?.when, { all: [{ direction: 'outgoing' }, { content }] });
  assert.deepEqual(rule?.passes[0]?.actions.slice(1), [
    {
      do: 'encrypt',
      methods: ['smime', 'openpgp', 'tls', 'pdf'],
      otherwise: 'back-to-sender',
      headers: 'copied',
    },
    { do: 'scan', infected: 'back-to-sender', unscannable: 'hold' },
    { do: 'route', via: 'clinic' },
  ]);
});

it('shows the counts and the unreadable parts in a dry run', async () => {
  await page.getByRole('tab', { name: 'Test a message' }).click();
  await page.getByLabel('Recipients').fill('bob@partner.example');
  await page.getByLabel('Sender', { exact: true }).fill('alice@example.org');
  await page.getByLabel('Message text').fill('Discharge letter. Pay to DE89 3704 0044 0532 0130 00.');
  await press('Run test');
  await page.getByText('matches, but is in monitor mode').waitFor();
  await page.locator('.sg-saw', { hasText: 'IBAN × 1' }).waitFor();
  await checkPage('content-dry-run');
  const mail =
    'From: alice@example.org\r\nTo: bob@partner.example\r\nContent-Type: multipart/mixed; boundary=b\r\n\r\n' +
    '--b\r\nContent-Type: application/pdf; name=a.pdf\r\n\r\n%PDF-1.7\r\n\0\r\n--b--\r\n';
  const file = { name: 'a.eml', mimeType: 'message/rfc822', buffer: Buffer.from(mail) };
  await page.locator('input[type=file]').setInputFiles(file);
  await press('Run test');
  await page.locator('.sg-saw', { hasText: 'could not be read' }).waitFor();
  await page.getByText('Encrypt on confidential content: undecided').waitFor();
});
