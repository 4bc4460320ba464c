/**
 * The queue view in a browser: what is queued for whom, an action on a domain, and the route to an address.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { MAIL_ID } from '../../support/node/admin/server/trace-fixture.ts';
import { type PageStage, pageStage } from './page-stage.ts';

describe('the queue view', () => {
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
    await page
      .getByRole('row', { name: /petra@partner\.example.* 3 .*\d\d:\d\d:\d\d.* 451 4\.7\.1/ })
      .waitFor();
    assert.match(page.url(), /\/mails\?view=queue$/);
    await page.getByLabel('Recipient', { exact: true }).fill('petra@partner.example');
    await page.getByRole('button', { name: 'Look up', exact: true }).click();
    await page.getByText('so DNS is used').waitFor();
    await stage.check('queue route');
  });

  it('retries from the row, and holds or deletes a selection, with the destructive buttons in red', async () => {
    const { page, web } = stage;
    await page.getByRole('button', { name: 'Retry now' }).click();
    await page.getByText('Retrying delivery').waitFor();
    const button = (name: string) =>
      page.getByRole('region', { name: 'Selection' }).getByRole('button', { name });
    await page.getByLabel('Select all rows').check();
    const isRed = async (name: string): Promise<boolean> => {
      const found = `[...document.querySelectorAll('.sg-bulk button')].find((one) => one.textContent === '${name}')`;
      const colour = await page.evaluate<string>(`getComputedStyle(${found}).backgroundColor`);
      const [red = 0, green = 0] = (colour.match(/\d+/g) ?? []).map(Number);
      return red > 2 * green;
    };
    assert.deepEqual([await isRed('Delete'), await isRed('Retry now')], [true, false]);
    await stage.readableInDark('queue selected');
    await button('Hold').click();
    await page.getByText('Message put on hold').waitFor();
    await button('Hold').waitFor({ state: 'hidden' });
    await page.getByLabel('Select all rows').check();
    await button('Delete').click();
    await stage.confirm('Delete');
    assert.deepEqual(
      web.state.commands.slice(-3).map(({ name }) => name),
      ['retry', 'stop', 'remove'],
    );
  });

  it('bounces all mail for a domain, with a reason and a text for the senders', async () => {
    const { page } = stage;
    await page.getByRole('button', { name: 'By domain' }).click();
    await page.getByRole('columnheader', { name: '1–4 h' }).waitFor();
    await stage.check('queue domains');
    await page.getByRole('button', { name: 'More actions for partner.example' }).click();
    await page.getByRole('menuitem', { name: 'Bounce' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByLabel('Note to the senders').fill('This company has closed.');
    await dialog.getByLabel('Reason').fill('they told us');
    await dialog.getByRole('button', { name: 'Bounce', exact: true }).click();
    await page.getByText('1 message for partner.example bounced').waitFor();
    assert.deepEqual(stage.complaints, []);
  });
});
