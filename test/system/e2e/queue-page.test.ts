/**
 * The queue page in a browser: what is queued for whom, an action on a domain, and the route to an address.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { MAIL_ID } from '../../support/node/admin/server/trace-fixture.ts';
import { type PageStage, pageStage } from './page-stage.ts';

describe('the queue page', () => {
  let stage: PageStage;
  before(async () => {
    stage = await pageStage();
    stage.web.state.queue.push({
      queueId: `${MAIL_ID}.0.0123456789ab`,
      spoolId: MAIL_ID,
      sender: 'anna@example.org',
      recipients: ['petra@partner.example'],
      queuedAtMs: Date.now() - 7_200_000,
      attempts: 3,
      nextAttemptMs: Date.now() + 600_000,
      lastAnswer: '451 4.7.1 too many mails from your network, please come back later',
    });
    await stage.signIn();
  });
  after(() => stage?.dispose());

  it('shows the route to a recipient', async () => {
    const { page, web } = stage;
    await page.goto(`${web.url}/mail-flow/queue`);
    await page.getByText('By domain').waitFor();
    await page.getByLabel('Recipient', { exact: true }).fill('petra@partner.example');
    await page.getByRole('button', { name: 'Look up', exact: true }).click();
    await page.getByText('so DNS is used').waitFor();
    await stage.check('queue route');
  });

  it('bounces all mail for a domain, with a reason and a text for the senders', async () => {
    const { page } = stage;
    await page.getByRole('button', { name: 'Bounce', exact: true }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByLabel('Note to the senders').fill('This company has closed.');
    await dialog.getByLabel('Reason').fill('they told us');
    await dialog.getByRole('button', { name: 'Bounce', exact: true }).click();
    await page.getByText('1 message for partner.example bounced').waitFor();
    assert.deepEqual(stage.complaints, []);
  });
});
