/** Screenshots of the admin UI of a running gateway. */
import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { BrowserContextOptions, Page } from 'playwright-core';
import { testBrowser } from '#test/support/e2e/browser.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { DOMAIN, USERS, WITH_SMIME } from '#test/support/week/traffic.ts';
import { allRoutes, navigate, waitUntilSettled, watchCalls } from '#test/system/e2e/routes.ts';
import { OPERATOR } from './sample-week.ts';

const IMAGES = `${import.meta.dirname}/../../../docs/images`;
const DESKTOP = { viewport: { width: 1440, height: 900 }, locale: 'en-GB', reducedMotion: 'reduce' } as const;

const VARIANTS: Readonly<Record<string, BrowserContextOptions>> = {
  light: DESKTOP,
  dark: { ...DESKTOP, colorScheme: 'dark' },
  german: { ...DESKTOP, locale: 'de-DE' },
  phone: { ...DESKTOP, viewport: { width: 360, height: 740 } },
};

const USER_PAGE = `/people/${USERS[3]?.address}`;
const DETAIL_PAGES = [USER_PAGE, `/external-users/${WITH_SMIME[0]}`, `/domains/${DOMAIN}`];

async function signedIn(
  gateway: Gateway,
  options: BrowserContextOptions,
  use: (page: Page) => Promise<void>,
): Promise<void> {
  const browser = await testBrowser();
  try {
    const page = await (await browser.newContext(options)).newPage();
    await watchCalls(page);
    await page.goto(gateway.webUrl);
    await page.locator('input[autocomplete=username]').fill(OPERATOR.id);
    await page.locator('input[autocomplete=current-password]').fill(OPERATOR.password);
    await page.keyboard.press('Enter');
    await page.locator('#main h1').waitFor();
    await use(page);
  } finally {
    await browser.dispose();
  }
}

/** One file for each route and variant. */
export async function everyPage(gateway: Gateway, folder: string): Promise<void> {
  mkdirSync(folder, { recursive: true });
  for (const [variant, options] of Object.entries(VARIANTS)) {
    await signedIn(gateway, options, async (page) => {
      const routes = (await allRoutes(page)).filter((route) => !route.includes('$'));
      for (const path of [...routes, ...DETAIL_PAGES]) {
        await navigate(page, path);
        const name = path.slice(1).replaceAll('/', '-') || 'overview';
        await page.screenshot({ path: join(folder, `${name}.${variant}.png`), fullPage: true });
      }
    });
  }
}

export async function manualPictures(gateway: Gateway): Promise<void> {
  const save = async (page: Page, name: string): Promise<void> => {
    await page.mouse.move(0, 0);
    await waitUntilSettled(page);
    const path = join(IMAGES, `${name}.png`);
    await page.screenshot({ path });
    execFileSync('pngquant', ['--force', '--strip', '--output', path, path]);
  };
  await signedIn(gateway, DESKTOP, async (page) => {
    for (const [name, path] of Object.entries({
      overview: '/',
      tracking: '/mails',
      rules: '/rules',
    })) {
      await page.setViewportSize({ width: 1440, height: name === 'overview' ? 1000 : 900 });
      await navigate(page, path);
      await save(page, name);
    }
    await page.emulateMedia({ colorScheme: 'dark' });
    await navigate(page, '/mails?search=medsupply');
    await page
      .getByRole('row')
      .filter({ hasText: 'Outgoing, encrypted' })
      .first()
      .getByRole('button')
      .first()
      .click();
    await page.getByRole('dialog').waitFor();
    await save(page, 'mail');
  });
}
