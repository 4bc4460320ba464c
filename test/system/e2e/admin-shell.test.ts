/**
 * The shell of the admin UI in a real browser: sign-in, languages, a lost connection and an expired
 * session, all without browser errors (a blocked style, a failed request, an exception).
 *
 * @story
 */

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import { PASSWORD, type RunningWeb } from '#test/support/node/admin/server/running-web.ts';
import { addUsers } from '#test/support/node/admin/server/seed.ts';
import { type PageStage, pageStage } from './page-stage.ts';

describe('the admin UI', () => {
  let stage: PageStage;
  let page: Page;
  let web: RunningWeb;
  before(async () => {
    stage = await pageStage({ withMail: true, settings: { tryOut: true } });
    ({ page, web } = stage);
    await addUsers(web);
  });
  after(() => stage?.dispose());
  const accessible = (name: string): Promise<void> => stage.accessible(name);
  const shot = (name: string): Promise<void> => stage.screenshot(name);

  it('has the styles of each component that it uses, and no others', () => {
    const files = readdirSync(join(stage.built, 'assets'));
    const classesIn = (ending: string): Set<string> =>
      new Set(
        files
          .filter((name) => name.endsWith(ending))
          .flatMap(
            (name) =>
              readFileSync(join(stage.built, 'assets', name), 'utf8').match(/\bm_[\da-f]{7,8}\b/g) ?? [],
          ),
      );
    const used = classesIn('.js');
    const styled = classesIn('.css');
    const folder = 'node_modules/@mantine/core/styles';
    const mismatched = readdirSync(folder).filter((name) => {
      if (!name.endsWith('.css') || name.endsWith('.layer.css')) return false;
      const classes = readFileSync(join(folder, name), 'utf8').match(/\bm_[\da-f]{7,8}\b/g) ?? [];
      return (
        classes.some((className) => used.has(className)) !==
        classes.some((className) => styled.has(className))
      );
    });
    assert.deepEqual(mismatched, [], 'to be added to admin-ui/src/app/components.css, or removed there');
  });

  it('signs in, and reports a wrong password', async () => {
    await page.goto(web.url);
    await page.locator('input[autocomplete=username]').fill('admin');
    await page.locator('input[autocomplete=current-password]').fill('wrong');
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.getByText('Incorrect username or password.').waitFor();
    await accessible('sign-in');
    await shot('sign-in');
    await page.locator('input[autocomplete=current-password]').fill(PASSWORD);
    await page.keyboard.press('Enter');
    await page.getByText('All systems operational').waitFor();
  });

  it('sends a sample from the mailbox, and empties it', async () => {
    await page.goto(`${web.url}/mailbox`);
    await page.getByRole('button', { name: 'Send with OpenPGP' }).click();
    await page.getByText('OpenPGP, encrypted').first().waitFor();
    // The page opens the message, which must still exist then.
    await page.getByRole('link', { name: 'Trace and replay the decision', exact: true }).waitFor();
    await page.getByRole('button', { name: 'Delete all' }).click();
    await page.getByText('OpenPGP, encrypted').first().waitFor({ state: 'detached' });
    assert.deepEqual(await web.admin.query('mailbox.list'), []);
  });

  it('reports an empty search result', async () => {
    await page.goto(`${web.url}/people`);
    await page.getByLabel('Search').fill('nobody at all');
    await page.getByText('No matching entries').waitFor();
    await accessible('nothing found');
    await shot('people-nothing');
    await page.getByLabel('Search').fill('anna');
    await page.getByText('anna@example.org').first().waitFor();
  });

  it('reports an unreachable gateway while keeping the last data, and recovers automatically', async () => {
    await page.goto(`${web.url}/people`);
    await page.getByText('anna@example.org').first().waitFor();
    await page.route('**/trpc/**', (route) => route.abort());
    await page.getByLabel('Search').fill('ben');
    await page.getByText('Cannot reach the gateway').first().waitFor();
    await accessible('not reached');
    await shot('people-not-reached');
    await page.unroute('**/trpc/**');
    await page.getByText('Cannot reach the gateway').first().waitFor({ state: 'detached' });
    await page.getByText('ben@example.org').first().waitFor();
  });

  it('is available in German and Dutch', async () => {
    for (const [language, title] of [
      ['de', 'Regeln'],
      ['nl', 'Beleid'],
    ] as const) {
      await page.goto(`${web.url}/rules`);
      await page.locator('nav select').selectOption(language);
      await page.getByRole('heading', { name: title, exact: true }).waitFor();
      assert.equal(await page.locator('html').getAttribute('lang'), language);
      await shot(`rules-${language}`);
    }
    await page.locator('nav select').selectOption('en');
  });

  it('returns to the sign-in page when the session has expired', async () => {
    await page.goto(`${web.url}/people`);
    await page.getByText('anna@example.org').first().waitFor();
    web.advance(24 * 3_600_000);
    await page.getByLabel('Search').fill('ben');
    await page.getByRole('button', { name: 'Sign in' }).waitFor();
  });

  it('causes no browser errors', () => {
    assert.deepEqual(stage.browserErrors, []);
  });
});
