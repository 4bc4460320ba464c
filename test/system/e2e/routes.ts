/** The routes of the admin UI, read from its router, and navigation between them without a page load. */
import type { Page } from 'playwright-core';
import { IS_DRAWN } from '#test/support/e2e/page-checks.ts';
import { until } from '#test/support/gateway/until.ts';

const TIMEOUT_MS = 120_000;

/** Neither the menu nor a tab leads to these, nor to a route with a parameter. */
const LINKED_ONLY = [
  '/password',
  '/mails/held',
  '/mail-flow',
  '/mail-flow/door',
  '/mail-flow/queue',
  '/system',
  '/certificates/recovery',
  '/certificates/first-use',
  '/certificates/import',
];

/** Counts the API calls under way, and notes those that are forbidden. Intercepting them would turn off the browser's cache. */
const WATCH_CALLS = `window.calls = { underWay: 0, forbidden: [] };
  window.fetch = ((fetch) => async (...request) => {
    calls.underWay += 1;
    try {
      const response = await fetch(...request);
      if (response.url.includes('/trpc/'))
        for (const { error } of [await response.clone().json()].flat())
          if (error?.data.code === 'FORBIDDEN') calls.forbidden.push(error.data.path);
      return response;
    } finally {
      calls.underWay -= 1;
    }
  })(fetch)`;

/** Call this before the page is loaded; the functions below depend on it. */
export async function watchCalls(page: Page): Promise<void> {
  await page.addInitScript(WATCH_CALLS);
}

/** The procedures that were forbidden since the page was loaded. */
export const forbiddenCalls = (page: Page): Promise<string[]> => page.evaluate('calls.forbidden');

export const allRoutes = (page: Page): Promise<string[]> =>
  page.evaluate('Object.keys(__TSR_ROUTER__.routesByPath)');

/** What the menu and the tabs offer an administrator. */
export const menuRoutes = async (page: Page): Promise<string[]> =>
  (await allRoutes(page)).filter((route) => !route.includes('$') && !LINKED_ONLY.includes(route));

/** Waits until the page has rendered and all its API calls have finished. */
export const waitUntilSettled = (page: Page): Promise<void> =>
  until(
    () =>
      page.evaluate<boolean>(
        `calls.underWay === 0 && ${IS_DRAWN}.then((isDrawn) => isDrawn && calls.underWay === 0)`,
      ),
    TIMEOUT_MS,
    () => page.url(),
  );

export async function navigate(page: Page, path: string): Promise<void> {
  await page.evaluate(`history.pushState({}, '', ${JSON.stringify(path)})`);
  await waitUntilSettled(page);
}
