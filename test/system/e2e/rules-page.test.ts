/**
 * The rule editor in a real browser: from the cards and their source to a published rule set, and dry runs.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import type { RunningWeb } from '../../support/node/admin/server/running-web.ts';
import { type PageStage, pageStage } from './page-stage.ts';

describe('the policy page', () => {
  let stage: PageStage;
  let page: Page;
  let web: RunningWeb;
  before(async () => {
    stage = await pageStage();
    ({ page, web } = stage);
    await stage.signIn();
  });
  after(() => stage?.dispose());
  const accessible = (name: string): Promise<void> => stage.accessible(name);
  const shot = (name: string): Promise<void> => stage.shot(name);

  it('takes a rule change from the cards to publication', async () => {
    await page.goto(`${web.url}/rules`);
    await page.getByRole('button', { name: 'Edit rules' }).click();
    await page.getByRole('button', { name: 'Add rule at top' }).click();
    await page.getByLabel('Rule name').fill('Confidential');
    await page.getByRole('button', { name: 'Add condition' }).click();
    await page.getByLabel('Condition', { exact: true }).last().selectOption('subjectContains');
    await page.getByRole('button', { name: 'Add action' }).click();
    await accessible('rule editor');
    await shot('rule-editor');
    await page.getByRole('button', { name: 'Save draft' }).click();
    await page.getByText("'hold' must be the only action in its pass").first().waitFor();
    await page.getByRole('button', { name: 'Remove action' }).last().click();
    await page.getByText('Source (YAML)').click();
    await page.getByLabel('Source (YAML)').last().waitFor();
    await accessible('rule source');
    await shot('rule-source');
    await page.getByRole('button', { name: 'Save draft' }).click();
    await page.getByText('There is an unpublished draft').waitFor();
    await page.getByRole('tab', { name: 'Changes' }).click();
    await page.getByText('name: Confidential').waitFor();
    await page.getByRole('button', { name: 'Compare' }).click();
    await page.getByText('3 would be sent unencrypted').waitFor();
    await page.getByText('The header field x-project was not recorded').waitFor();
    await accessible('difference');
    await shot('rule-difference');
    await page.getByRole('button', { name: 'Publish', exact: true }).click();
    await page.getByLabel('Reason').fill('the board asked for it');
    await accessible('publish');
    await shot('rule-publish');
    await page.getByRole('dialog').getByRole('button', { name: 'Publish' }).click();
    await page.getByText('There is an unpublished draft').waitFor({ state: 'detached' });
    assert.equal(web.state.published.rules[0]?.name, 'Confidential');
    assert.equal(web.state.commands.at(-1)?.by.reason, 'the board asked for it');
    await page.getByRole('tab', { name: 'Test a message' }).click();
    await page.getByLabel('Recipients').fill('petra@partner.example');
    await page.getByLabel('Arrival time').fill('2026-12-24T18:00');
    await page.getByRole('button', { name: 'Run test' }).click();
    await page.getByText('Encrypted and signed with S/MIME').waitFor();
    await page.getByText('Found: outgoing').last().waitFor();
    await page.getByText('Headers visible in transit').click();
    await page.getByText('Subject: [...]').waitFor();
    await accessible('dry run');
    await shot('dry-run');
  });

  it('saves lists, days and command words, and offers them in conditions', async () => {
    await page.goto(`${web.url}/rules`);
    await page.getByRole('button', { name: 'Edit rules' }).click();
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
    await page.getByRole('button', { name: 'Add rule at top' }).click();
    await page.getByLabel('Rule name').fill('The board on holidays');
    await page.getByLabel('Condition', { exact: true }).last().selectOption('time');
    await page.getByRole('combobox', { name: 'Date lists' }).selectOption('holidays');
    await page.getByRole('button', { name: 'Add condition' }).click();
    await page.getByLabel('Condition', { exact: true }).last().selectOption('sender');
    await page.locator('input[aria-label="Addresses or domains"]').last().click();
    await page.getByRole('option', { name: 'list:board' }).click();
    await accessible('names of a rule book');
    await shot('rule-names');
    await page.getByRole('button', { name: 'Save draft' }).click();
    await page.getByText('/(/: not a regular expression').first().waitFor();
    await page.getByLabel('Entries in list board', { exact: true }).fill('ceo@example.org');
    await page.getByRole('button', { name: 'Save draft' }).click();
    await page.getByText('There is an unpublished draft').waitFor();
    const { draft } = web.state;
    assert.deepEqual(draft?.lists, { board: ['ceo@example.org'] });
    assert.deepEqual(draft?.days, { holidays: ['12-25', '2026-12-24 to 2027-01-06'] });
    assert.deepEqual(draft?.commands.send_keys, ['send_keys', 'schlüssel']);
    assert.match(JSON.stringify(draft?.rules[0]?.when), /"days":"holidays".*"sender":"list:board"/);
    await shot('rule-names-saved');
    await page.getByRole('button', { name: 'Discard' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Discard' }).click();
    await page.getByText('There is an unpublished draft').waitFor({ state: 'detached' });
  });

  it('dry-runs a message file, and reports what is wrong with another', async () => {
    await page.goto(`${web.url}/rules`);
    await page.getByRole('tab', { name: 'Test a message' }).click();
    const choose = page.locator('input[type=file]');
    const tryIt = page.getByRole('button', { name: 'Run test' });
    await choose.setInputFiles({ name: 'notes.eml', mimeType: '', buffer: Buffer.from('just notes') });
    await tryIt.click();
    await page.getByText('This is not a message file').waitFor();
    await page.getByRole('button', { name: 'Remove file' }).click();
    // Created in the page, because passing it this many bytes takes many seconds.
    await choose.waitFor({ state: 'attached' });
    await page.evaluate(`{
      const input = document.querySelector('input[type=file]');
      const chosen = new DataTransfer();
      chosen.items.add(new File([new Uint8Array(11 * 1024 ** 2)], 'large.eml'));
      input.files = chosen.files;
      input.dispatchEvent(new Event('change', { bubbles: true }));
    }`);
    await tryIt.click();
    await page.getByText('larger than 10 MB').waitFor();
    await page.getByRole('button', { name: 'Remove file' }).click();
    const mail = Buffer.from('From: alice@example.org\nTo: petra@partner.example\n\nhello');
    await choose.setInputFiles({ name: 'offer.eml', mimeType: 'message/rfc822', buffer: mail });
    await tryIt.click();
    await page.getByText('read@from-the-file.example').waitFor();
    await accessible('dry run of a file');
    await shot('dry-run-file');
  });

  it('parses senders as they are typed, and shows before publishing which mail no rule matches', async () => {
    await page.goto(`${web.url}/rules`);
    await page.getByRole('button', { name: 'Edit rules' }).click();
    await page.getByRole('button', { name: 'Remove “Incoming”' }).click();
    await page.getByRole('button', { name: 'Edit “Confidential”' }).click();
    await page.getByLabel('Condition', { exact: true }).last().selectOption('sender');
    const senders = page.getByRole('combobox', { name: 'Addresses or domains' });
    await senders.fill('a@example.org, b@example.org');
    await senders.press('Enter');
    await senders.fill('Doe, Jo <jo@example.org>');
    await page.getByLabel('Rule name').fill('Salaries');
    await page.getByRole('button', { name: 'Save draft' }).click();
    await page.getByText('There is no rule for incoming mail').waitFor();
    const all = web.state.draft?.rules[0]?.when;
    assert.deepEqual(all && 'all' in all && all.all.at(-1), {
      sender: ['a@example.org', 'b@example.org', 'Doe, Jo <jo@example.org>'],
    });
    await page.getByRole('button', { name: 'Publish', exact: true }).click();
    await page.getByRole('dialog').getByText('There is no rule for incoming mail').waitFor();
    await accessible('publish with a gap');
  });

  it('offers the exception for meeting requests, with its reason, until a rule covers them', async () => {
    await page.goto(`${web.url}/rules`);
    await page.getByRole('button', { name: 'Continue editing' }).click();
    const reason = page.getByText('no response buttons for a signed or encrypted meeting request');
    await reason.waitFor();
    await accessible('meeting requests');
    await page.getByRole('button', { name: 'Add this exception' }).click();
    await reason.waitFor({ state: 'detached' });
    await page.getByRole('button', { name: 'Save draft' }).click();
    await page.getByText('There is an unpublished draft').waitFor();
    assert.deepEqual(web.state.draft?.rules[0]?.when, {
      all: [{ direction: 'outgoing' }, { isCalendar: true }],
    });
  });

  it('schedules the draft, cancels the schedule, and reverts to the previous rules', async () => {
    const press = (name: string): Promise<void> => page.getByRole('button', { name, exact: true }).click();
    const from = `${new Date().getFullYear() + 1}-06-15T12:00`;
    await press('Schedule');
    await page.getByLabel('Publish at').fill(from);
    await stage.confirm('Schedule');
    assert.equal(web.state.commands.at(-1)?.name, `schedule ${await page.evaluate(`Date.parse('${from}')`)}`);
    await page.getByText('This draft will be published on').waitFor();
    await shot('rule-scheduled');
    await press('Unschedule');
    await stage.confirm('Unschedule');
    assert.equal(web.state.commands.at(-1)?.name, 'schedule null');
    await press('Roll back');
    await page.getByRole('dialog').getByText('name: Confidential').waitFor();
    await stage.confirm('Roll back');
    assert.notEqual(web.state.published.rules[0]?.name, 'Confidential');
  });

  it('causes no browser errors', () => {
    assert.deepEqual(stage.complaints, []);
  });
});
