/** Delegates for absent users on the Users page. */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { addUsers } from '#test/support/node/admin/server/seed.ts';
import { type PageStage, pageStage } from './page-stage.ts';

let stage: PageStage;
before(async () => {
  stage = await pageStage();
  await addUsers(stage.web);
  await stage.signIn();
});
after(() => stage?.dispose());

describe('a delegate on the Users page', () => {
  it('is appointed for a period with a reason, and removed again', async () => {
    const { page } = stage;
    await page.goto(`${stage.web.url}/people/delegates`);
    await page.getByRole('button', { name: 'Add delegate' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByLabel('Absent user').fill('anna@example.org');
    await dialog.getByRole('textbox', { name: /^Delegate/ }).fill('ben@example.org');
    await dialog.getByLabel('First day').fill('2030-12-21');
    await dialog.getByLabel('Last day').fill('2031-01-06');
    await dialog.getByLabel('Reason').fill('on leave');
    await stage.accessible('deputy');
    await stage.screenshot('deputy-dialog');
    await dialog.getByRole('button', { name: 'Add delegate' }).click();
    await page.getByRole('row', { name: /anna@example.org.*ben@example.org.*2030.*2031/ }).waitFor();
    await stage.check('deputies');
    await page.getByRole('button', { name: 'End delegation for anna@example.org' }).click();
    await page.getByRole('dialog').locator('textarea, input').first().fill('back earlier');
    await page.getByRole('dialog').getByRole('button', { name: 'End', exact: true }).click();
    await page.getByText('No delegates are assigned.').waitFor();
    assert.deepEqual(stage.browserErrors, []);
  });
});
