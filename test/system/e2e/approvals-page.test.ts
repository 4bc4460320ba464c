/**
 * Four-eyes approval in a real browser: approving a request, requesting an export, and choosing what needs approval.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { text } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';
import type {
  ApprovalPolicyState,
  ApprovalRow,
} from '#node/admin/features/access/approvals/approvals-service.ts';
import type { RunningWeb } from '#test/support/node/admin/server/running-web.ts';
import { PASSWORD } from '#test/support/node/admin/server/running-web.ts';
import {
  ANNA,
  addSmimeKeys,
  addUsers,
  importKeyFile,
  partnerCertificate,
  policyState,
  saveDraft,
  toPem,
  validFor,
} from '#test/support/node/admin/server/seed.ts';
import { webClient } from '#test/support/node/admin/server/web-client.ts';
import { DESKTOP, type PageStage, PHONE, pageStage } from './page-stage.ts';

describe('the admin UI for approvals and operators', () => {
  let stage: PageStage;
  let page: Page;
  let web: RunningWeb;
  let annasKey: string;
  before(async () => {
    stage = await pageStage();
    ({ page, web } = stage);
    await addUsers(web);
    annasKey = (await addSmimeKeys(web))[1]!;
    await web.addOperator('carl', ['administrator']);
    await web.admin.mutate('roles.set', { name: 'help-desk', permissions: ['see-mails'], reason: 'test' });
    await stage.signIn();
  });
  after(() => stage?.dispose());

  const readPolicy = () => web.admin.query<ApprovalPolicyState>('approvals.policy');
  const requireApproval = (...acts: string[]) =>
    web.admin.mutate('approvals.setPolicy', { acts, reason: 'test' });
  const listRequests = async (reason: string) =>
    (await web.admin.query<ApprovalRow[]>('approvals.list')).filter((row) => row.reason === reason);
  const listStates = async (reason: string) => (await listRequests(reason)).map(({ state }) => state);
  async function callAs(operator: string, procedure: string, input: object) {
    const client = webClient(web.url);
    await client.signIn(operator, PASSWORD);
    return client.mutate(procedure, input);
  }
  async function requestApproval(operator: string, procedure: string, input: object): Promise<void> {
    const { error } = await callAs(operator, procedure, input);
    assert.equal(error?.data.refusal, 'needs-consent', error?.message);
  }

  it('shows a pending request and approves it with a reason', async () => {
    await requireApproval('export-private-key');
    await requestApproval('carl', 'certificates.exportPrivate', {
      id: annasKey,
      reason: 'Anna has a new laptop',
    });
    await page.goto(`${web.url}/approvals`);
    await page.getByText('Anna has a new laptop').waitFor();
    await page.getByRole('button', { name: 'Approve', exact: true }).click();
    await page.getByRole('dialog').getByText('Anna has a new laptop').waitFor();
    await page.getByLabel('Reason').fill('he showed me the laptop');
    await page.getByRole('dialog').getByRole('button', { name: 'Approve' }).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await stage.check('approvals');
    await page.getByRole('cell', { name: 'Anna has a new laptop' }).click();
    await page.getByText('he showed me the laptop').waitFor();
    await page.keyboard.press('Escape');
    assert.deepEqual(await listStates('Anna has a new laptop'), ['approved']);
  });

  it('enables four-eyes approval, after which an export is requested without a password', async () => {
    await requireApproval();
    await page.reload();
    await page.getByLabel('Export a private key').check();
    await page.getByRole('button', { name: 'Save' }).click();
    await page.getByLabel('Reason').fill('rule of the house');
    await page.getByRole('dialog').getByRole('button', { name: 'Save' }).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    assert.deepEqual((await readPolicy()).demandedFor, ['export-private-key']);
    await page.goto(`${web.url}/certificates/${annasKey}`);
    await page.getByRole('button', { name: 'Export' }).click();
    await page.getByRole('menuitem', { name: /with private key/ }).click();
    await page.getByText('Four-eyes approval').waitFor();
    await stage.accessible('ask for an export');
    await stage.screenshot('ask for an export');
    await page.getByLabel('Reason').fill('new laptop');
    await page.getByRole('button', { name: 'Request approval' }).click();
    await page.getByText('Request submitted. Another operator must approve it').waitFor();
    await page.waitForURL(/approvals$/);
    assert.deepEqual(await listStates('new laptop'), ['waiting']);
  });

  it('lists a certificate that expires soon on the Expiring page', async () => {
    await importKeyFile(web, toPem(partnerCertificate('soon@partner.example', validFor(9))));
    await page.goto(`${web.url}/certificates`);
    await page.getByRole('link', { name: 'Expiring' }).click();
    await page.getByText('soon@partner.example').first().waitFor();
  });

  it('creates a custom role and offers it for new operators, and no longer offers a removed one', async () => {
    await page.goto(`${web.url}/operators/roles`);
    await page.getByRole('button', { name: 'Add role' }).click();
    await page.getByLabel('Role name').fill('Night Shift');
    await page.getByLabel('Queue and quarantine').selectOption('view and edit');
    await stage.confirm('Save');
    await page.getByText('Queue and quarantine: view and edit').waitFor();
    await page.setViewportSize(PHONE);
    await stage.fitsWidth('roles');
    await stage.screenshot('roles on a phone');
    await page.setViewportSize(DESKTOP);
    await page.getByRole('button', { name: 'Remove role' }).first().click();
    await stage.confirm('Remove role');
    await page.goto(`${web.url}/operators`);
    await page.getByRole('button', { name: 'Add operator' }).click();
    await page.getByLabel('night-shift').check();
    assert.equal(await page.getByLabel('help-desk').count(), 0);
  });

  it('sorts a long list and downloads the search results', async () => {
    for (let n = 3; n <= 11; n++) await web.addOperator(`desk-${n}`, ['auditor']);
    await page.reload();
    await page.getByRole('button', { name: 'Username' }).dblclick();
    await page.getByRole('main').getByLabel('Search').fill('desk-1');
    await page.getByText('desk-9').waitFor({ state: 'detached' });
    assert.deepEqual(await page.getByText(/^desk-/).allTextContents(), ['desk-11', 'desk-10']);
    await stage.accessible('a long list');
    await stage.screenshot('a long list');
    const [file] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('button', { name: 'Export CSV' }).click(),
    ]);
    assert.deepEqual((await text(await file.createReadStream())).match(/^"desk[^"]*"/gm), [
      '"desk-11"',
      '"desk-10"',
    ]);
  });

  it('does not link the messages of an e-discovery request to the quarantine', async () => {
    const digests = hash('sha256', 'a message', 'base64');
    await requestApproval('carl', 'ediscovery.begin', {
      custodians: [ANNA],
      source: 'archive',
      digests,
      reason: 'case 7',
    });
    await page.goto(`${web.url}/approvals`);
    await page
      .getByRole('table')
      .getByRole('button', { name: /^Decrypt/ })
      .click();
    await page.getByText('Messages: 1').waitFor();
    assert.equal(await page.getByRole('dialog').getByRole('link', { name: '1', exact: true }).count(), 0);
  });

  it('turns content protection on, and approves and applies several changes at once', async () => {
    for (const { id } of await web.admin.query<ApprovalRow[]>('approvals.list'))
      for (const operator of ['admin', 'carl'])
        await callAs(operator, 'approvals.decide', { id, decision: 'decline', reason: 'no longer needed' });
    await page.goto(`${web.url}/approvals`);
    await page.getByRole('button', { name: 'Turn on' }).click();
    await stage.confirm('Turn on');
    await page.getByRole('button', { name: 'Turn off' }).waitFor();
    assert.equal((await readPolicy()).protectsContent, true);

    await requestApproval('admin', 'people.addDomain', { domain: 'own.example', reason: 'own' });
    const [own] = await listRequests('own');
    await callAs('carl', 'approvals.decide', { id: own!.id, decision: 'approve', reason: 'agreed' });
    const device = { name: 'scanner', settings: { senders: [ANNA], note: '<b>a</b>: $t(cancel)' } };
    await requestApproval('carl', 'devices.add', { ...device, reason: 'several' });
    const route = { domain: 'example.org', host: 'mx.example.net', tls: 'verified' };
    const entries = [{ name: 'send.routes', value: JSON.stringify([route]) }];
    await requestApproval('carl', 'settings.changeNetwork', { entries, reason: 'several' });
    const login = { host: route.host, tls: route.tls, user: 'relay', password: 'for the smart host' };
    await requestApproval('carl', 'settings.setRoutePassword', { ...login, reason: 'relay' });
    assert.doesNotMatch(JSON.stringify(await listRequests('relay')), /for the smart host/);
    await page.reload();
    await page.getByLabel('Select all').check();
    await page.getByRole('button', { name: 'Approve selected' }).click();
    const values = page.getByRole('dialog').getByRole('definition');
    await values.first().waitFor();
    const visibleText = (await values.allInnerTexts()).join(' ').replace(/\s+/g, ' ');
    assert.match(visibleText, /Before .*Host: 127\.0\.0\.1 .*After .*Host: mx\.example\.net/);
    assert.ok(visibleText.includes('<b>a</b>: $t(cancel)'), visibleText);
    const dialogText = await page.getByRole('dialog').innerText();
    assert.match(dialogText, /Password\s+\(hidden\)/);
    assert.doesNotMatch(dialogText, /for the smart host/);
    await page.setViewportSize(PHONE);
    await stage.accessible('approving several changes');
    await stage.fitsWidth('approving several changes');
    await stage.readableInDark('approving several changes');
    await stage.confirm('Approve all');
    await page.getByRole('button', { name: 'Apply', exact: true }).click();
    await page.getByText('1 change applied.').waitFor();
    assert.deepEqual(await listStates('several'), ['used', 'used']);
    assert.deepEqual(await listStates('own'), ['used']);
    await stage.fitsWidth('content protection');
    await stage.screenshot('content protection');
  });

  it('applies a change on approval, and shows its fields in the language of the approver', async () => {
    const period = { fromMs: Date.now(), untilMs: Date.now() + 30 * 86_400_000 };
    const delegation = { address: ANNA, deputy: 'ben@example.org', ...period, withPrivate: true };
    await requestApproval('carl', 'deputies.appoint', { ...delegation, reason: 'on leave' });
    await page.setViewportSize(DESKTOP);
    await page.reload();
    await page.getByLabel('Language').selectOption('de');
    await page.getByRole('button', { name: 'Genehmigen', exact: true }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByLabel('Änderung sofort anwenden').waitFor();
    assert.deepEqual(await dialog.getByRole('term').allInnerTexts(), [
      'Abwesender Benutzer',
      'Vertretung',
      'Von',
      'Bis',
      'Private Nachrichten',
      'Zustellung an',
    ]);
    assert.match(
      (await dialog.getByRole('definition').allInnerTexts()).join(' '),
      /\d\d\.\d\d\.\d{4}.* eingeschlossen/,
    );
    await stage.screenshot('approving in German');
    await dialog.getByRole('textbox').fill('abgesprochen');
    await dialog.getByRole('button', { name: 'Genehmigen' }).click();
    await page.getByText('1 Änderung angewendet.').waitFor();
    assert.partialDeepStrictEqual(await web.admin.query('deputies.list'), [
      { address: ANNA, deputy: 'ben@example.org' },
    ]);
    await page.getByLabel('Sprache').selectOption('en');
  });

  it('shows a change of rules in the side panel and the dialog, new recipients first', async () => {
    const changedRuleSet = structuredClone(DEFAULT_RULE_SET);
    changedRuleSet.rules
      .find(({ name }) => name === 'Incoming')
      ?.passes[0]?.actions.push({ do: 'forward', to: ['eve@example.org'], instead: false });
    await saveDraft(web, changedRuleSet);
    await requestApproval('carl', 'policy.publish', {
      version: (await policyState(web)).version,
      reason: 'a copy for Eve',
    });
    await page.setViewportSize(DESKTOP);
    await page.reload();
    const expected = /New recipient of mail.*eve@example\.org.*Before.*After.*forward/s;
    await page.getByRole('cell', { name: 'a copy for Eve' }).click();
    assert.match(await page.locator('dl').innerText(), expected);
    await page.keyboard.press('Escape');
    await page.getByRole('table').getByRole('button', { name: 'Approve', exact: true }).click();
    assert.match(await page.getByRole('dialog').locator('dl').innerText(), expected);
    await page.setViewportSize(PHONE);
    await stage.fitsWidth('approving rules');
    await stage.screenshot('approving rules');
    await stage.readableInDark('approving rules');
  });

  it('shows a change of rules in German, and wraps no button label within a word', async () => {
    await requestApproval('carl', 'upgrade.begin', { version: '9.1.0', reason: 'new release' });
    await page.setViewportSize(DESKTOP);
    await page.reload();
    await page.getByLabel('Language').selectOption('de');
    const action = page.getByRole('table').getByRole('button', { name: /^Serverschlüssel/ });
    const brokenWords = await action.evaluate((button) =>
      [...(button.textContent ?? '').matchAll(/\p{L}+/gu)].flatMap(({ 0: word, index }) => {
        const range = button.ownerDocument.createRange();
        range.setStart(button.firstChild!, index);
        range.setEnd(button.firstChild!, index + word.length);
        return range.getClientRects().length > 1 ? [word] : [];
      }),
    );
    assert.deepEqual(brokenWords, []);
    await page.getByRole('table').getByRole('button', { name: 'Regeln veröffentlichen' }).click();
    assert.match(
      await page.locator('dl').innerText(),
      /eve@example\.org \(weitergeleitete Nachrichten\), durch die Regel „Incoming“, wenn direction: incoming.*Regel „Incoming“/s,
    );
  });

  it('causes no browser errors', () => {
    assert.deepEqual(stage.browserErrors, []);
  });
});
