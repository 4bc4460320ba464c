/**
 * The rule editor in a real browser: from the rule table and its source to a published rule set, and dry runs.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';
import type { RunningWeb } from '#test/support/node/admin/server/running-web.ts';
import {
  ANNA,
  addPetrasCertificate,
  addSmimeKeys,
  addUsers,
  PETRA,
  policyState,
  saveDraft as saveDraftByCli,
} from '#test/support/node/admin/server/seed.ts';
import { arrival, sendFromAnna, UNENCRYPTED } from '#test/support/node/admin/server/seed-mail.ts';
import { type PageStage, pageStage } from './page-stage.ts';

describe('the policy page', () => {
  let stage: PageStage;
  let page: Page;
  let web: RunningWeb;
  before(async () => {
    stage = await pageStage({ withMail: true });
    ({ page, web } = stage);
    await addUsers(web);
    await addSmimeKeys(web);
    await addPetrasCertificate(web);
    await web.admin.mutate('certificates.chooseProfile', {
      address: PETRA,
      profile: 'automatic',
      headers: 'hidden',
    });
    await sendFromAnna(web, [PETRA]);
    await arrival(web, PETRA);
    await stage.signIn();
  });
  after(() => stage?.dispose());
  const accessible = (name: string): Promise<void> => stage.accessible(name);
  const takeScreenshot = (name: string): Promise<void> => stage.screenshot(name);
  const readPublishedRules = async () => (await policyState(web)).published!.book;
  const readSavedDraft = async () => (await policyState(web)).draft!.book;

  const press = (name: string): Promise<void> =>
    page.getByRole('button', { name, exact: true }).last().click();
  const openTab = (name: string): Promise<void> => page.getByRole('tab', { name }).click();
  const ruleSwitch = (rule: string) => page.getByRole('switch', { name: `Enable “${rule}”` });
  const toggleRule = (rule: string): Promise<void> => ruleSwitch(rule).locator('..').click();
  const listRuleNames = (): Promise<string[]> => page.locator('.sg-rule-name b').allTextContents();
  async function addRule(template: string): Promise<void> {
    await press('Add rule');
    await page.getByRole('menuitem', { name: template }).click();
  }
  async function saveDraft(): Promise<void> {
    await press('Save draft');
    await page.getByText('There is an unpublished draft').waitFor();
  }
  async function discard(button: string): Promise<void> {
    await press(button);
    await page.getByRole('dialog').getByRole('button', { name: button }).click();
    await page.getByRole('button', { name: button }).first().waitFor({ state: 'detached' });
  }

  it('compares a draft with recent mail, and warns about lost protection', async () => {
    const passes = [{ actions: [{ do: 'nothing' }] }];
    const rules = [
      { name: 'Press releases', when: { subjectContains: 'offer' }, passes },
      { name: 'Projects', when: { header: { name: 'X-Project', matches: 'a*' } }, passes },
    ];
    await saveDraftByCli(web, {
      ...DEFAULT_RULE_SET,
      rules: [...rules, ...DEFAULT_RULE_SET.rules],
    } as RuleSet);
    await page.goto(`${web.url}/rules`);
    await openTab('Changes');
    await page.getByText('Sent unencrypted: 1 recipient').waitFor();
    await stage.check('rule changes');
    await press('Publish');
    const dialog = page.getByRole('dialog');
    await dialog.getByText('Checked 1 message').waitFor();
    await dialog.getByRole('alert').getByText('Mail would lose its encryption').waitFor();
    await dialog.getByRole('alert').getByText('Mail would lose its signature').waitFor();
    await saveDraftByCli(web, {
      ...DEFAULT_RULE_SET,
      rules: [rules[1], ...DEFAULT_RULE_SET.rules],
    } as RuleSet);
    await page.reload();
    await openTab('Changes');
    await page.getByText('The header field x-project was not recorded').waitFor();
    await web.admin.mutate('policy.discardDraft', { version: (await policyState(web)).version });
  });

  it('validates a new rule in the side panel and as YAML, and publishes it', async () => {
    await page.goto(`${web.url}/rules`);
    const hits = page.getByRole('link', { name: /^1\b/ });
    assert.match((await hits.getAttribute('href')) ?? '', /^\/mails\?.*rule=Outgoing/);
    await addRule('Custom rule');
    const actions = page.getByLabel('Action', { exact: true });
    assert.equal(await actions.first().inputValue(), 'sign');
    assert.equal(await actions.last().inputValue(), 'encrypt');
    await page.getByLabel('Rule name').fill('Confidential');
    await press('Add condition');
    const condition = page.getByLabel('Condition', { exact: true }).last();
    assert.equal(await condition.locator('> option').count(), 0, 'every condition is in a group');
    await condition.selectOption('subjectContains');
    await actions.first().selectOption('hold');
    await press('Publish');
    await page.getByRole('dialog').getByText("'hold' must be the only action in its pass").waitFor();
    await stage.check('rule editor');
    await page.getByRole('button', { name: 'Remove action' }).last().click();
    await press('Done');
    await openTab('YAML');
    const source = page.getByRole('textbox', { name: 'YAML' });
    const yaml = await source.inputValue();
    await source.fill(yaml.replace('do: hold', 'do: keep'));
    await openTab('Rules');
    await page.getByText("unknown action 'keep'").waitFor();
    await accessible('rule source');
    await takeScreenshot('rule-source');
    await source.fill(yaml);
    await saveDraft();
    await openTab('Changes');
    await page.getByText('name: Confidential').waitFor();

    await press('Publish');
    const dialog = page.getByRole('dialog');
    await dialog.getByText('Added at position 1: Confidential').waitFor();

    await stage.confirm('Publish');
    assert.equal((await readPublishedRules()).rules[0]?.name, 'Confidential');
    assert.equal((await web.lastChange())?.reason, 'because of Publish');
  });

  it('tests a message against the published rules', async () => {
    await page.getByRole('tab', { name: 'Test a message' }).click();
    await page.getByLabel('Sender', { exact: true }).fill(ANNA);
    await page.getByLabel('Recipients').fill('petra@partner.example');
    await page.getByLabel('Arrival time').fill(new Date(Date.now() + 86_400_000).toISOString().slice(0, 16));
    await page.getByRole('button', { name: 'Run test' }).click();
    await page.getByText('Encrypted and signed with S/MIME').waitFor();
    await page.getByText('Found: outgoing').last().waitFor();
    await page.getByText('Headers visible in transit').click();
    await page.getByText('Subject: [...]').waitFor();
    await accessible('dry run');
    await takeScreenshot('dry-run');
  });

  it('saves lists, days and command words, and offers them in conditions', async () => {
    await page.goto(`${web.url}/rules`);
    await openTab('Settings');
    await page.getByLabel('New list').fill('board');
    await page
      .locator('form', { has: page.getByLabel('New list') })
      .getByRole('button')
      .click();
    await page.getByLabel('Entries in list board', { exact: true }).fill('ceo@example.org\n/(/\n');
    await page.getByLabel('New date list').fill('holidays');
    await page
      .locator('form', { has: page.getByLabel('New date list') })
      .getByRole('button')
      .click();
    await page.getByLabel('Dates in holidays', { exact: true }).fill('12-25\n2026-12-24 to 2027-01-06');
    await page.getByLabel('Keywords for send_keys', { exact: true }).fill('send_keys, schlüssel');
    await stage.check('rule settings');
    await openTab('Rules');
    await addRule('Custom rule');
    await page.getByLabel('Rule name').fill('The board on holidays');
    await page.getByLabel('Condition', { exact: true }).last().selectOption('time');
    await page.getByRole('combobox', { name: 'Date lists' }).selectOption('holidays');
    await page.getByRole('button', { name: 'Add condition' }).click();
    await page.getByLabel('Condition', { exact: true }).last().selectOption('sender');
    await page.getByRole('combobox', { name: 'Addresses or domains' }).last().click();
    await page.getByRole('option', { name: 'list:board' }).click();
    await accessible('names of a rule book');
    await takeScreenshot('rule-names');
    await press('Done');
    await press('Save draft');
    await page.getByText('/(/: not a regular expression').first().waitFor();
    await openTab('Settings');
    await page.getByLabel('Entries in list board', { exact: true }).fill('ceo@example.org');
    await page.getByRole('button', { name: 'Save draft' }).click();
    await page.getByText('There is an unpublished draft').waitFor();
    const draft = await readSavedDraft();
    assert.deepEqual(draft?.lists, { board: ['ceo@example.org'] });
    assert.deepEqual(draft?.days, { holidays: ['12-25', '2026-12-24 to 2027-01-06'] });
    assert.deepEqual(draft?.commands.send_keys, ['send_keys', 'schlüssel']);
    assert.match(
      JSON.stringify(draft?.rules.find(({ name }) => name === 'The board on holidays')?.when),
      /"days":"holidays".*"sender":"list:board"/,
    );
    await takeScreenshot('rule-names-saved');
    await page.getByRole('button', { name: 'Discard' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Discard' }).click();
    await page.getByText('There is an unpublished draft').waitFor({ state: 'detached' });
  });

  it('tests a message file, and rejects one that is not a message or is too large', async () => {
    await page.goto(`${web.url}/rules`);
    await page.getByRole('tab', { name: 'Test a message' }).click();
    const fileInput = page.locator('input[type=file]');
    const runTestButton = page.getByRole('button', { name: 'Run test' });
    await fileInput.setInputFiles({ name: 'notes.eml', mimeType: '', buffer: Buffer.from('just notes') });
    await runTestButton.click();
    await page.getByText('This is not a message file').waitFor();
    await page.getByRole('button', { name: 'Remove file' }).click();
    // Created in the page, because passing it this many bytes takes many seconds.
    await fileInput.waitFor({ state: 'attached' });
    await page.evaluate(`{
      const input = document.querySelector('input[type=file]');
      const chosen = new DataTransfer();
      chosen.items.add(new File([new Uint8Array(11 * 1024 ** 2)], 'large.eml'));
      input.files = chosen.files;
      input.dispatchEvent(new Event('change', { bubbles: true }));
    }`);
    await runTestButton.click();
    await page.getByText('larger than 10 MB').waitFor();
    await page.getByRole('button', { name: 'Remove file' }).click();
    const mail = Buffer.from('From: alice@example.org\nTo: read@from-the-file.example\n\nhello');
    await fileInput.setInputFiles({ name: 'offer.eml', mimeType: 'message/rfc822', buffer: mail });
    await runTestButton.click();
    await page.getByText('read@from-the-file.example').first().waitFor();
    await accessible('dry run of a file');
    await takeScreenshot('dry-run-file');
  });

  it('parses senders as they are typed, and shows before publishing which mail no rule matches', async () => {
    await page.goto(`${web.url}/rules`);
    await press('More actions for “Incoming”');
    await page.getByRole('menuitem', { name: 'Delete' }).click();
    await press('1. Confidential');
    await page.getByLabel('Condition', { exact: true }).last().selectOption('sender');
    const senders = page.getByRole('combobox', { name: 'Addresses or domains' });
    await senders.fill('a@example.org, b@example.org');
    await senders.press('Enter');
    await senders.fill('Doe, Jo <jo@example.org>');
    await page.getByLabel('Rule name').fill('Salaries');
    await press('Done');
    await page.getByRole('button', { name: 'Save draft' }).click();
    await page.getByText('There is no rule for incoming mail').waitFor();
    const condition = (await readSavedDraft()).rules[0]?.when;
    assert.deepEqual(condition && 'all' in condition && condition.all.at(-1), {
      sender: ['a@example.org', 'b@example.org', 'jo@example.org'],
    });
    await page.getByRole('button', { name: 'Publish', exact: true }).click();
    await page.getByRole('dialog').getByText('There is no rule for incoming mail').waitFor();
    await accessible('publish with a gap');
  });

  it('inserts each template where it takes effect without overriding a stricter rule', async () => {
    await page.goto(`${web.url}/rules`);
    await addRule('partner domain');
    await press('Publish');
    await page.getByText('Enter a value for every condition').waitFor();
    await page.getByRole('combobox', { name: 'Addresses or domains' }).fill('fax.example');
    await page.keyboard.press('Enter');
    await press('Done');
    await addRule('subject keyword');
    await page.getByRole('textbox', { name: 'Value' }).fill('secret');
    await press('Done');
    await addRule('meeting requests');
    await page.getByText('no response buttons for a signed or encrypted meeting request').waitFor();
    await press('Done');
    await addRule('partner domain');
    await press('Cancel');
    await addRule('attachment type');
    await press('Done');
    await saveDraft();
    assert.deepEqual(await listRuleNames(), [
      'Quarantine by attachment type',
      'Salaries',
      'Bounces to the outside',
      'Always encrypted to fax.example',
      'Encrypt on “secret”',
      'Leave meeting requests unchanged',
      'Outgoing',
      'Internal',
    ]);
    assert.equal(await page.getByText('Check these rules').count(), 0);
  });

  it('keeps unsaved edits across navigation and a reload, for this operator and rule set only', async () => {
    await toggleRule('Salaries');
    await page.getByRole('link', { name: 'Overview' }).first().click();
    await page.getByRole('link', { name: 'Policy', exact: true }).click();
    await page.getByText('You have unsaved changes').waitFor();
    await page.reload();
    assert.equal(await ruleSwitch('Salaries').isChecked(), false);
    await stage.check('rule table');
    await stage.readableInDark('rule table');
    await web.admin.mutate('policy.saveDraft', {
      organisation: 'first',
      book: await readSavedDraft(),
      version: 0,
    });
    await page.goto(`${web.url}/rules?organisation=first`);
    assert.equal(await ruleSwitch('Salaries').isChecked(), true);
    await page.goto(`${web.url}/rules`);
    await saveDraft();
    assert.equal((await readSavedDraft()).rules[1]?.disabled, true);
  });

  it("does not overwrite a colleague's newer draft without asking", async () => {
    await toggleRule('Salaries');
    const otherDraft = { ...(await readSavedDraft()), detachKeys: true };
    await saveDraftByCli(web, otherDraft);
    await press('Save draft');
    await page.getByText('The rules were changed while you were editing').waitFor();
    assert.deepEqual(await readSavedDraft(), otherDraft);
    assert.equal(await page.getByRole('button', { name: /^(Save draft|Publish)$/ }).count(), 0);
    await press('Keep my version');
    await page.getByRole('dialog').getByText('Attached key files').waitFor();
    await page.getByRole('dialog').getByRole('button', { name: 'Keep my version' }).click();
    await saveDraft();
    const myDraft = await readSavedDraft();
    assert.equal(myDraft.detachKeys, undefined);
    assert.equal(myDraft.rules[1]?.disabled, undefined);
    await toggleRule('Salaries');
    await discard('Discard my changes');
    assert.equal(await ruleSwitch('Salaries').isChecked(), true);
  });

  it('hides unsaved edits from the next operator, and deletes them at sign-out', async () => {
    await toggleRule('Salaries');
    await web.addOperator('other', ['administrator']);
    await page.context().clearCookies();
    await stage.signIn('other');
    await page.goto(`${web.url}/rules`);
    assert.equal(await ruleSwitch('Salaries').isChecked(), true);
    const isDraftStored = () =>
      page.evaluate<boolean>('Object.values(localStorage).join().includes("Salaries")');
    assert.equal(await isDraftStored(), true);
    await press('Sign out');
    await page.locator('input[autocomplete=username]').waitFor();
    assert.equal(await isDraftStored(), false);
    await stage.signIn();
  });

  it('describes a rule in a sentence in German, Dutch and English', async () => {
    await page.goto(`${web.url}/rules`);
    await addRule('for a department');
    await page.getByRole('combobox', { name: 'Values' }).fill('HR');
    await page.keyboard.press('Enter');
    await press('Done');
    for (const [language, sentence] of [
      ['de', 'Ausgehende Nachrichten aus der Abteilung HR werden verschlüsselt'],
      ['nl', 'Uitgaande berichten van de afdeling HR worden versleuteld'],
      ['en', 'Outgoing mail from the department HR is encrypted'],
    ] as const) {
      await page.locator('nav select').selectOption(language);
      await page.getByText(sentence).waitFor();
      await takeScreenshot(`rule-table-${language}`);
    }
    await discard('Discard my changes');
  });

  it('schedules the draft, cancels the schedule, and reverts to the previous rules', async () => {
    const from = `${new Date().getFullYear() + 1}-06-15T12:00`;
    const draft = await readSavedDraft();
    await saveDraftByCli(web, { ...draft, rules: [UNENCRYPTED, ...draft.rules] });
    await page.reload();
    await press('Schedule');
    await page.getByLabel('Publish at').fill(from);
    await stage.confirm('Schedule anyway');
    assert.equal((await policyState(web)).draft?.schedule?.fromMs, Date.parse(`${from}Z`));
    await page.getByText('This draft will be published on').waitFor();
    await takeScreenshot('rule-scheduled');
    await press('Unschedule');
    await stage.confirm('Unschedule');
    assert.equal((await policyState(web)).draft?.schedule, null);
    await press('Roll back');
    await page.getByRole('dialog').getByText('Deleted: Confidential').waitFor();
    await stage.confirm('Roll back');
    assert.notEqual((await readPublishedRules()).rules[0]?.name, 'Confidential');
  });

  it('causes no browser errors, except for the one rejected save', () => {
    assert.deepEqual(stage.browserErrors, [
      'Failed to load resource: the server responded with a status of 409 (Conflict)',
    ]);
  });
});
