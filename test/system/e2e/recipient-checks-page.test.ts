/**
 * Recipient checks in the admin UI: the wizard's choice, the offer and the ready-made rule, a dry run, and a release.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import type { GatewayStatus } from '#node/admin/features/monitoring/status/status-types.ts';
import type { SetupState } from '#node/admin/features/system/setup/setup-types.ts';
import { ANNA, addUsers, policyState, publishRules } from '#test/support/node/admin/server/seed.ts';
import { addHeldMessage, arrival, UNENCRYPTED } from '#test/support/node/admin/server/seed-mail.ts';
import { type PageStage, pageStage } from './page-stage.ts';

const TYPO = 'anna.berg@gmial.com';

let stage: PageStage;

before(async () => {
  stage = await pageStage({ withMail: true });
  await addUsers(stage.web);
  await stage.signIn();
});
after(() => stage?.dispose());

const press = (name: string): Promise<void> =>
  stage.page.getByRole('button', { name, exact: true }).last().click();

async function publish(): Promise<void> {
  await press('Publish');
  const dialog = stage.page.getByRole('dialog');
  await dialog.getByLabel('Reason').fill('test');
  await dialog.getByRole('button', { name: /^Publish/ }).click();
  await dialog.waitFor({ state: 'detached' });
}

it('asks about look-alikes by default in the wizard, and about first contacts on request', async () => {
  const { page, web } = stage;
  await page.goto(`${web.url}/system/setup?step=encryption`);
  assert.ok(await page.getByRole('radio', { name: 'If an address looks mistyped' }).isChecked());
  await page.getByRole('radio', { name: 'Encrypted PDF, with a password' }).check();
  await page.getByRole('radio', { name: 'Also for the first message to any address' }).check();
  await stage.check('wizard recipient check');
  await press('Next');
  await page.getByText('Senders confirm a protected message if an address is new').waitFor();
  const { answers } = await web.admin.query<SetupState>('setup.state');
  assert.equal(answers.encryption?.checkRecipients, 'first-contact');
});

it('offers the rule on the checklist, and adds it last, in monitor mode', async () => {
  const { page, web } = stage;
  await publishRules(web, { ...UNENCRYPTED, when: { all: [UNENCRYPTED.when, { recipient: TYPO }] } });
  await page.goto(`${web.url}/#checklist`);
  await page.getByText('Senders are not asked about mistyped addresses.').last().waitFor();
  await page.getByRole('link', { name: 'Catch wrong recipients', exact: true }).click();
  await press('Add rule');
  await page.getByRole('menuitem', { name: 'Check recipients' }).click();
  await page
    .getByText(
      'Outgoing mail to a look-alike address or with more than 25 visible external recipients is held for the sender’s confirmation if it is protected.',
    )
    .last()
    .waitFor();
  await page.getByLabel('Ask about').selectOption('all');
  await stage.check('recipient check in the editor');
  await press('Done');
  await publish();
  assert.partialDeepStrictEqual((await policyState(web)).published?.book.rules.at(-1), {
    name: 'Check recipients',
    monitor: true,
    passes: [{ actions: [{ do: 'askSender', about: 'all' }] }],
  });
});

it('enforces it with one switch, and says that senders get a bounce without webmail', async () => {
  const { page } = stage;
  const notice = page.getByText('They get a bounce with a confirmation code instead.');
  assert.equal(await notice.count(), 0);
  await page.locator('.sg-rule-name').last().click();
  await page.getByRole('switch', { name: 'Monitor mode' }).uncheck({ force: true });
  await press('Done');
  await publish();
  await notice.waitFor();
  await stage.readableInDark('policy with a recipient check');
});

it('shows the doubt in a dry run, and what would follow a confirmation', async () => {
  const { page, web } = stage;
  await page.goto(`${web.url}/rules?tab=test`);
  await page.getByLabel('Sender', { exact: true }).fill(ANNA);
  await page.getByLabel('Recipients').fill(TYPO);
  await press('Run test');
  await page.getByText('the address looks like a known one').waitFor();
  await page.getByText(/^Bounced: .*; once confirmed: delivered unchanged/).waitFor();
  await stage.check('dry run of a recipient check');
});

it("leaves an automatic message to an operator, who can release it without the sender's answer", async () => {
  const { page, web } = stage;
  const content = 'Auto-Submitted: auto-generated\r\nContent-Type: text/plain\r\n\r\nYour results.\r\n';
  const { spoolId, kind } = await addHeldMessage(web, [TYPO], content);
  assert.equal(kind, 'decision');
  const { status } = await web.admin.query<{ status: GatewayStatus }>('status.overview');
  assert.equal(status.spool.undecided, 1);
  await page.goto(`${web.url}/mails/${spoolId}`);
  await page.getByText('An application or an automatic message cannot answer.').first().waitFor();
  await stage.check('trace of an unconfirmed recipient');
  await page.goto(`${web.url}/mails/held`);
  await page.getByRole('row', { name: TYPO }).getByRole('button', { name: 'Release' }).click();
  await page.getByText('The sender has not confirmed the recipients').waitFor();
  await stage.confirm('Release');
  await arrival(web, TYPO);
});
