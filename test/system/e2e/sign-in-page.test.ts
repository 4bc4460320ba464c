/**
 * Two-factor authentication, reauthentication before dangerous actions, and single sign-on, in Chromium with its
 * virtual authenticator.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Page, Route } from 'playwright-core';
import { RECENT_AUTH_MS } from '#node/admin/features/access/operators/sign-in.ts';
import { totpCode } from '#node/platform/auth/totp.ts';
import {
  CLIENT,
  type IdentityProvider,
  identityProvider,
} from '#test/support/node/admin/server/identity-provider.ts';
import { PASSWORD } from '#test/support/node/admin/server/running-web.ts';
import { type PageStage, pageStage } from './page-stage.ts';

describe('signing in to the admin UI', () => {
  let stage: PageStage;
  let page: Page;
  let provider: IdentityProvider;
  let secret: string;
  const press = (name: string) => page.getByRole('button', { name, exact: true }).last().click();
  const nextCode = (): string => {
    stage.web.advance(30_000);
    return totpCode(secret, Math.floor(stage.web.deps.nowMs() / 30_000));
  };
  async function confirmWithReason(action: string): Promise<void> {
    await page.getByLabel('Reason').fill('asked for by the audit');
    await page.getByRole('dialog').getByRole('button', { name: action }).click();
  }

  before(async () => {
    stage = await pageStage();
    ({ page } = stage);
    stage.web.stopClock();
    provider = await identityProvider([stage.web.url]); // 127.0.0.1 and localhost are different sites.
    const chromium = await page.context().newCDPSession(page);
    await chromium.send('WebAuthn.enable');
    const capabilities = { hasResidentKey: true, hasUserVerification: true, isUserVerified: true };
    await chromium.send('WebAuthn.addVirtualAuthenticator', {
      options: { protocol: 'ctap2', transport: 'internal', ...capabilities },
    });
    await stage.signIn();
  });
  after(async () => {
    await stage?.dispose();
    await provider?.stop();
  });

  it('requires an authenticator app to be set up first once 2FA is mandatory', async () => {
    await page.goto(`${stage.web.url}/operators/sign-in`);
    await page.getByRole('switch', { name: 'Require two-factor authentication' }).click();
    await page.getByRole('switch', { name: 'Require reauthentication' }).click();
    await page.getByLabel('Validity of initial passwords').fill('48');
    await page.getByLabel('Rate limit').fill('3000');
    await stage.check('sign-in-policy');
    await press('Save');
    await confirmWithReason('Save');
    await press('Add authenticator app');
    secret = (await page.getByRole('dialog').locator('code').textContent()) ?? '';
    await stage.check('sign-in-app');
    await page.getByLabel('Code from the app').fill(nextCode());
    await press('Set up');
    await page.getByText(/^([0-9a-z]{4}[-\s]?){56}$/).waitFor();
    await stage.check('sign-in-recovery-codes');
    await press('I have saved this');
    await page.getByText('Recovery codes: 8').waitFor();
    const { initialPasswordHours, callsPerMinute } = stage.web.deps.models.signIn.settings.policy;
    assert.equal(initialPasswordHours, 48);
    assert.equal(callsPerMinute, 3000);
  });

  it('reauthenticates before a dangerous action, and then continues automatically', async () => {
    stage.web.advance(RECENT_AUTH_MS + 1);
    await press('Create account');
    await confirmWithReason('Create account');
    const dialog = page.getByRole('dialog', { name: 'Confirm your identity' });
    await dialog.locator('input:focus').press('Escape'); // Closes only this dialog; the reason dialog beneath it stays open.
    await page.locator('[role=dialog] button:focus', { hasText: 'Create account' }).waitFor();
    assert.equal(await page.getByLabel('Reason').inputValue(), 'asked for by the audit');
    await page.keyboard.press('Enter');
    await dialog.locator('input[type=password]').fill(PASSWORD);
    await page.keyboard.press('Enter');
    await dialog.getByLabel('Code').fill(nextCode());
    await stage.screenshot('sign-in-confirm');
    await page.keyboard.press('Enter');
    await page.getByText('Keep it in a sealed envelope').waitFor();
    await press('I have saved this');
  });

  it('creates a passkey that works alone and as the second factor', async () => {
    await page.getByRole('link', { name: 'admin', exact: true }).click();
    await press('Add passkey');
    await page.getByLabel('Passkey name').fill('Laptop');
    await press('Set up');
    await page.getByRole('button', { name: 'Laptop: Remove' }).waitFor();
    await stage.check('sign-in-account');
    await press('Sign out');
    await press('Use a passkey');
    await page.getByRole('row', { name: /admin passkey/ }).waitFor();
    await press('Sign out');
    await page.locator('input[autocomplete=username]').fill('admin');
    await page.locator('input[autocomplete=current-password]').fill(PASSWORD);
    await page.keyboard.press('Enter');
    await page.getByLabel('Code').waitFor();
    await stage.check('sign-in-second-step');
    await press('Use a passkey');
    await page.getByText('this browser').waitFor();
    assert.deepEqual(stage.browserErrors, []);
  });

  it('signs in at an identity provider on another site, and reauthenticates there in another tab', async () => {
    provider.people.set('u-7', { preferred_username: 'nora', groups: ['it'] });
    await page.goto(`${stage.web.url}/operators/sign-in`);
    await press('Add provider');
    const typed = { Name: 'Staff', Issuer: provider.issuer, 'Client ID': CLIENT.clientId };
    for (const [label, text] of Object.entries(typed)) await page.getByLabel(label).fill(text);
    await page.locator('input[type=password]').fill(CLIENT.secret);
    await page.getByLabel('Roles claim').fill('groups');
    await page.getByLabel('maps to role', { exact: true }).selectOption('administrator');
    await page.getByLabel('Claim value').first().fill('it');
    await stage.screenshot('sign-in-provider');
    await confirmWithReason('Test and save');
    await page.getByText('groups = it: Administrator').waitFor();
    await stage.check('sign-in-settings');
    await press('Sign out');
    await page.getByText('Continue with Staff').waitFor();
    stage.web.advance(-RECENT_AUTH_MS * 2); // The provider uses the real clock.
    await press('Continue with Staff');
    await page.getByLabel('Who').fill('u-7');
    await page.keyboard.press('Enter');
    await page
      .getByRole('table', { name: 'Sessions' })
      .getByRole('row', { name: /nora identity provider/ })
      .waitFor();

    await press('admin: Remove 2FA method');
    await confirmWithReason('Remove 2FA method');
    const opened = page.context().waitForEvent('page');
    await page.getByRole('link', { name: 'Confirm in a new tab' }).click();
    const tab = await opened;
    await tab.getByLabel('Who').fill('u-7');
    await tab.keyboard.press('Enter');
    await tab.getByText('Confirmed. Close this tab').waitFor();
    await tab.close();
    await page.getByText('password only').waitFor();
  });

  it('confirms with an authenticator app if the provider cannot reauthenticate', async () => {
    provider.reauthenticates = false;
    stage.web.advance(RECENT_AUTH_MS * 2); // Also expires the cached metadata.
    await press('Edit provider');
    await confirmWithReason('Test and save');
    const opened = page.context().waitForEvent('page');
    await page.getByRole('link', { name: 'Confirm in a new tab' }).click();
    const tab = await opened;
    // A request of the first tab is under way while the second tab replaces the session.
    const intercepted = Promise.withResolvers<Route>();
    await page.route(/session\.factors/, intercepted.resolve, { times: 1 });
    const poll = await intercepted.promise;
    const headers = await poll.request().allHeaders();
    await tab.getByLabel('Who').fill('u-7');
    await tab.keyboard.press('Enter');
    await tab.getByText('cannot ask you to authenticate again').waitFor();
    const response = await poll.fetch({ headers });
    assert.match(await response.text(), /UNAUTHORIZED/);
    await poll.fulfill({ response });
    await tab.getByRole('button', { name: 'Add authenticator app' }).click();
    secret = (await tab.getByRole('dialog').locator('code').textContent()) ?? '';
    await tab.getByLabel('Code from the app').fill(nextCode());
    await tab.keyboard.press('Enter');
    await tab.getByRole('button', { name: 'I have saved this' }).click();
    await tab.close();
    const dialog = page.getByRole('dialog', { name: 'Confirm your identity' });
    await dialog.getByLabel('Code').fill(nextCode());
    await stage.screenshot('sign-in-confirm-code');
    await dialog.getByRole('button', { name: 'Confirm', exact: true }).click();
    await page.getByRole('dialog').first().waitFor({ state: 'detached' });
  });
});
