/**
 * The admin UI when several organisations share a gateway: whose rules are shown, and what one organisation's
 * administrator sees.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { organisationDecider, organisationStream } from '#domain/users/organisation.ts';
import type { OrganisationRow } from '#node/admin/features/access/organisations/organisations-service.ts';
import { awaitReadModels } from '#node/admin/server/api/service-deps.ts';
import { toNewEvent } from '#node/storage/ledger/execute.ts';
import { PASSWORD } from '#test/support/node/admin/server/running-web.ts';
import { publishRules } from '#test/support/node/admin/server/seed.ts';
import { DESKTOP, type PageStage, PHONE, pageStage } from './page-stage.ts';

describe('the admin UI with two organisations', () => {
  let stage: PageStage;
  before(async () => {
    stage = await pageStage();
    await stage.signIn();
  });
  after(() => stage?.dispose());

  it("asks which organisation's rules to show only if there are several", async () => {
    const { page, web } = stage;
    await page.goto(`${web.url}/rules`);
    await page.getByText('Outgoing').first().waitFor();
    const choice = page.getByLabel('Rule set');
    assert.equal(await choice.isVisible(), false, 'a single organisation needs no choice');
    // As the previous release recorded it: not isolated, and with the shared rules.
    const added = { type: 'OrganisationAdded', name: 'town', at: Date.now() } as const;
    const stream = organisationStream('town');
    await web.deps.ledger.append([toNewEvent(organisationDecider, stream, added, web.asActor(), 0)], {
      stream,
      version: 0,
    });
    await awaitReadModels(web.deps);
    await web.admin.mutate('people.addDomain', { domain: 'town.example', organisation: 'town' });
    await page.reload();
    await choice.selectOption('town');
    await page.getByText('Outgoing').first().waitFor();
    await stage.accessible('rules of an organisation');
    await stage.screenshot('organisation-rules');
    await page.goto(`${web.url}/operators`);
    await page.getByRole('button', { name: 'Add operator' }).click();
    await page.getByLabel('Manages').selectOption('town');
    await stage.accessible('operator of an organisation');
    await stage.screenshot('organisation-operator');
  });

  it('reviews roles, assigns a list and isolates an organisation after an upgrade', async (t) => {
    const { page, web } = stage;

    const checkPage = async (name: string): Promise<void> => {
      await stage.fitsWidth(name);
      await stage.accessible(name);
      await stage.screenshot(name);
    };
    await web.addOperator('carl', ['ca-operator']);
    await web.addOperator('ulla', ['user-operator']);
    // A new gateway has confirmed the split from the start.
    const unconfirmed = t.mock.getter(web.deps.models.roleSplit, 'isConfirmed', () => false);
    const { confirmSplit } = web.services.roles;
    t.mock.method(web.services.roles, 'confirmSplit', (...request: Parameters<typeof confirmSplit>) => {
      unconfirmed.mock.restore();
      return confirmSplit(...request);
    });
    await page.setViewportSize(PHONE);
    await page.emulateMedia({ colorScheme: 'dark' });
    await page.goto(`${web.url}/operators`);
    await page.getByText('Kept until you confirm').waitFor();
    await checkPage('role-review');
    await page.getByRole('button', { name: 'Confirm role split' }).click();
    await stage.confirm('Confirm role split');
    await page.getByText('Review roles after the upgrade').waitFor({ state: 'detached' });

    await page.goto(`${web.url}/operators/organisations`);
    await page.getByText('added before the upgrade').waitFor();
    await checkPage('organisation-not-isolated');
    await page.getByRole('button', { name: 'Assign list' }).last().click();
    await page.getByRole('dialog').getByLabel('List').fill('Citizens');
    await checkPage('assign-list');
    await stage.confirm('Assign list');
    await page.getByText('citizens', { exact: true }).waitFor();
    await page.getByRole('button', { name: 'Isolate' }).click();
    await stage.confirm('Isolate');
    await page.getByText('added before the upgrade').waitFor({ state: 'detached' });
    await page.emulateMedia({ colorScheme: 'light' });
    await page.setViewportSize(DESKTOP);
  });

  it('adds an organisation with a domain and an administrator, and removes another', async () => {
    const { page, web } = stage;
    const organisations = () => web.admin.query<OrganisationRow[]>('organisations.list');
    await publishRules(web, {
      name: 'Archive',
      when: { direction: 'incoming' },
      passes: [
        { actions: [{ do: 'nothing' }, { do: 'forward', to: ['archive@example.org'], instead: false }] },
      ],
    });
    await page.goto(`${web.url}/operators/organisations`);
    await page.getByText('alerts about it, to archive@example.org').waitFor();
    await page.getByRole('button', { name: 'Add organisation' }).click();
    await page.getByRole('dialog').getByLabel('Name').fill('Clinic');
    await stage.confirm('Add organisation');
    await page.setViewportSize(PHONE);
    await stage.fitsWidth('organisations');
    await stage.screenshot('organisations-phone');
    await page.setViewportSize(DESKTOP);
    await stage.accessible('organisations');
    await stage.screenshot('organisations');
    await page
      .getByRole('row', { name: /^clinic/ })
      .getByRole('button', { name: 'Assign domain' })
      .click();
    await page.getByRole('dialog').getByRole('combobox').selectOption('town.example');
    await stage.confirm('Assign domain');
    assert.deepEqual((await organisations()).find(({ name }) => name === 'clinic')?.domains, [
      'town.example',
    ]);
    await web.addOperator('otto', ['administrator']);
    await page.goto(`${web.url}/operators`);
    await page.getByRole('button', { name: /otto/ }).click();
    await page.getByRole('menuitem', { name: 'Set organisation' }).click();
    await page.getByLabel('Manages').selectOption('clinic');
    await stage.confirm('Set organisation');
    assert.equal(web.deps.models.operators.get('otto')?.organisation, 'clinic');
    await page.getByRole('link', { name: 'Organisations' }).click();
    await page.getByRole('row', { name: /^town/ }).getByRole('button', { name: 'Remove' }).click();
    await stage.confirm('Remove');
    assert.deepEqual(
      (await organisations()).map(({ name }) => name),
      ['first', 'clinic'],
    );
  });

  it("starts on the first page that an organisation's administrator may see", async () => {
    const { page, web } = stage;
    await web.addOperator('tina', ['administrator'], { organisation: 'clinic' });
    await page.context().clearCookies();
    await page.setViewportSize(PHONE);
    await page.goto(web.url);
    await page.locator('input[autocomplete=username]').fill('tina');
    await page.locator('input[autocomplete=current-password]').fill(PASSWORD);
    await page.keyboard.press('Enter');
    await page.waitForURL('**/mails');
    await stage.fitsWidth('mails of an organisation');
    await stage.screenshot('organisation-mails');
  });
});
