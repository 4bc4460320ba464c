/**
 * The shared fixture of the admin UI tests: the built UI in a real browser, backed by the real admin
 * server.
 *
 * Screenshots go to SEALGATE_TEST_SCREENSHOTS when it is set.
 */
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { testBrowser } from '#test/support/e2e/browser.ts';
import { builtPage } from '#test/support/e2e/built-page.ts';
import * as look from '#test/support/e2e/page-checks.ts';
import {
  PASSWORD,
  type RunningWeb,
  type RunningWebOptions,
  runningWeb,
} from '#test/support/node/admin/server/running-web.ts';

export const PHONE = { width: 360, height: 740 };
export const NARROW = { width: 320, height: 700 };
export const DESKTOP = { width: 1280, height: 900 };

const SCREENSHOTS = process.env.SEALGATE_TEST_SCREENSHOTS;

export interface PageStage {
  readonly page: Page;
  readonly web: RunningWeb;
  /** The folder of the built UI. */
  readonly built: string;
  /** Browser errors: a blocked style, a failed request, an exception. */
  readonly browserErrors: readonly string[];
  signIn(operator?: string): Promise<void>;
  /** Enters a reason in the open dialog, checks the dialog, presses its button and waits until it closes. */
  confirm(action: string): Promise<void>;
  accessible(name: string): Promise<void>;
  fitsWidth(name: string): Promise<void>;
  /** For a state that sweep.test.ts does not reach: axe on a desktop, and the width on a phone. */
  check(name: string, phone?: typeof PHONE): Promise<void>;
  /** For such a state if it has its own colours. */
  readableInDark(name: string): Promise<void>;
  screenshot(name: string): Promise<void>;
  dispose(): Promise<void>;
}

/** With an administrator `admin`, not signed in. */
export async function pageStage(options: RunningWebOptions = {}): Promise<PageStage> {
  const built = builtPage();
  const [web, browser] = await Promise.all([runningWeb({ ...options, uiRoot: built }), testBrowser()]);
  const page = await browser.context.newPage();
  await page.emulateMedia({ reducedMotion: 'reduce' });
  const screenshot = async (name: string): Promise<void> => {
    if (SCREENSHOTS) await page.screenshot({ path: join(SCREENSHOTS, `${name}.png`), fullPage: true });
  };
  return {
    page,
    web,
    built,
    browserErrors: collectComplaints(page, web.url),
    async signIn(operator = 'admin') {
      await page.goto(web.url);
      await page.locator('input[autocomplete=username]').fill(operator);
      await page.locator('input[autocomplete=current-password]').fill(PASSWORD);
      await page.keyboard.press('Enter');
      await page.getByRole('button', { name: 'Sign out' }).first().waitFor({ state: 'attached' });
    },
    async confirm(action) {
      const dialog = page.getByRole('dialog');
      await dialog.getByLabel('Reason').fill(`because of ${action}`);
      await look.accessible(page, action);
      await screenshot(`dialog ${action}`);
      await dialog.getByRole('button', { name: action, exact: true }).click();
      await dialog.waitFor({ state: 'detached' });
    },
    accessible: (name) => look.accessible(page, name),
    fitsWidth: (name) => look.fitsWidth(page, name),
    async check(name, phone = PHONE) {
      await look.accessible(page, name);
      await screenshot(name);
      await page.setViewportSize(phone);
      await look.fitsWidth(page, name);
      await screenshot(`${name} phone`);
      await page.setViewportSize(DESKTOP);
    },
    readableInDark: (name) => look.readableInDark(page, name, () => screenshot(`${name} dark`)),
    screenshot,
    async dispose() {
      await browser.dispose();
      await web.dispose();
    },
  };
}

function collectComplaints(page: Page, url: string): string[] {
  const browserErrors: string[] = [];
  page.on('console', (message) => {
    const provoked = /Failed to load resource.* (401|412|422|net::ERR_FAILED)/.test(message.text());
    if (['error', 'warning'].includes(message.type()) && !provoked) browserErrors.push(message.text());
  });
  page.on('pageerror', (error) => browserErrors.push(error.message));
  page.on('request', (request) => {
    if (!request.url().startsWith(url) && !request.url().startsWith('data:')) {
      browserErrors.push(`asked elsewhere: ${request.url()}`);
    }
  });
  return browserErrors;
}
