/**
 * Every route of the admin UI and each of its tabs, filled with data: no serious axe findings, readable in dark mode,
 * no wider than a phone, and no browser errors. The routes come from the router, so new ones are included
 * automatically. The tests of single pages check only the states that this one does not reach.
 */

import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { accessible, OFFERED, readableInDark } from '#test/support/e2e/page-checks.ts';
import { serverFiles } from '#test/support/node/admin/server/server-files.ts';
import { MAIL_ID } from '#test/support/node/history/trace-fixture.ts';
import { DESKTOP, type PageStage, PHONE, pageStage } from './page-stage.ts';
import { allRoutes, forbiddenCalls, menuRoutes, navigate, waitUntilSettled, watchCalls } from './routes.ts';
import { seedEveryPage } from './seed-every-page.ts';

/** For the routes that need a parameter. */
const examplePaths = (): Readonly<Record<string, string>> => ({
  '/people/$address': '/people/anna@example.org',
  '/external-users/$address': '/external-users/petra@partner.example',
  '/domains/$domain': '/domains/example.org',
  '/mails/$spoolId': `/mails/${MAIL_ID}`,
  '/certificates/$technology/$fingerprint': `/certificates/${certificateId}`,
  '/mail-flow/cloud/$name': '/mail-flow/cloud/office',
  '/log/history': '/log/history?of=operator&id=admin',
});

/** Text that shows that the page has its data. */
const EXPECTED_TEXTS: Readonly<Record<string, string>> = {
  '/': 'Outgoing encrypted',
  '/mails': 'petra@partner.example',
  '/mails/$spoolId': 'Greylisted',
  '/reports': 'partner.example',
  '/approvals': 'The key belongs in the safe',
  '/certificates': 'petra@partner.example',
  '/certificates/$technology/$fingerprint': 'Partner Mail CA',
  '/certificates/authorities': 'Example Mail CA',
  '/certificates/trusted': 'referat-vier',
  '/certificates/ending': 'replace the file on disk',
  '/certificates/import': '3 files processed',
  '/mail-flow/cloud': 'Exchange Online (Microsoft 365)',
  '/mail-flow/devices': 'scanner-3',
  '/mail-flow/dkim': 'sealgate1-ed._domainkey.example.org',
  '/mail-flow/connection-rules': 'Blocked network',
  '/mail-flow/inbound-tls': '_smtp._tls.example.org',
  '/mail-flow/limits': 'Queue lifetime',
  '/mail-flow/listeners': 'Submission for devices',
  '/mail-flow/routes': '127.0.0.1',
  '/people': 'anna@example.org',
  '/people/$address': 'Anna Muster',
  '/external-users': 'petra@partner.example',
  '/external-users/$address': 'Petra Partner',
  '/domains': 'example.org',
  '/domains/$domain': 'hosted on the cloud mail server office',
  '/rules': 'Outgoing',
  '/pdf': 'Active passwords',
  '/webmail': 'Stored messages',
  '/log': 'Rules published',
  '/cluster': 'flowing on all gateways',
  '/operators': 'Administrator',
  '/mailbox': 'Our offer',
  '/password': 'ends all your other sessions',
};

/** What a narrow window can break: a region starts to scroll, a label is hidden. */
const PHONE_RULES = ['scrollable-region-focusable', 'button-name', 'link-name', 'aria-hidden-focus'];
/** WCAG 2.2, 2.5.8: axe runs this rule only on request. */
const TARGET_SIZE = 'target-size';

let stage: PageStage;
let certificateId: string;
const files = serverFiles();
before(async () => {
  stage = await pageStage({
    withMail: true,
    settings: {
      tryOut: true,
      receive: { tlsCertificate: files.path('ending.pem'), tlsKey: files.path('server.key') },
    },
  });
  certificateId = await seedEveryPage(stage.web);
  await watchCalls(stage.page);
  await stage.signIn();
});
after(async () => {
  await stage?.dispose();
  files.remove();
});

/** `within` limits axe to that element. */
async function checkPage(name: string, within?: string): Promise<void> {
  const { page } = stage;
  await accessible(page, name, { also: TARGET_SIZE, within });
  await stage.screenshot(name);
  await readableInDark(page, name, () => stage.screenshot(`${name} dark`), within);
  await page.setViewportSize(PHONE);
  try {
    await stage.fitsWidth(name);
    await accessible(page, `${name}, phone`, { only: PHONE_RULES, within });
    await stage.screenshot(`${name} phone`);
  } finally {
    await page.setViewportSize(DESKTOP);
  }
}

it('every route is accessible, readable in dark mode, and fits a phone', async () => {
  const { page } = stage;
  const routes = await allRoutes(page);
  assert.deepEqual(
    Object.keys({ ...examplePaths(), ...EXPECTED_TEXTS }).filter((route) => !routes.includes(route)),
    [],
  );
  const offered = new Set<string>();
  const faults: string[] = [];
  const recordFault = (error: Error): number => faults.push(error.message);
  for (const route of routes) {
    const path = examplePaths()[route] ?? route;
    assert.ok(!path.includes('$'), `${route} needs an example`);
    await navigate(page, path);
    for (const link of await page.evaluate<string[]>(OFFERED)) offered.add(link);
    const currentPath = new URL(page.url()).pathname;
    if (currentPath !== route && routes.includes(currentPath)) continue; // It redirects to another route.
    await page.evaluate(`for (const part of document.querySelectorAll('main .sg-folded')) part.open = true`);
    const text = EXPECTED_TEXTS[route];
    if (text)
      await page
        .locator('main')
        .getByText(text)
        .filter({ visible: true })
        .first()
        .waitFor()
        .catch(recordFault);
    await page.locator('button', { hasText: 'Sign out' }).first().waitFor().catch(recordFault);
    const name = `sweep${route.replaceAll('/', '-')}`;
    // The menu is the same on every page.
    await checkPage(name, route === '/' ? undefined : 'main').catch(recordFault);
    for (const tab of await page.locator('main [role=tab][aria-selected=false]').allTextContents()) {
      await page.locator('main [role=tab]', { hasText: tab }).click();
      await waitUntilSettled(page);
      await checkPage(`${name} ${tab}`, 'main').catch(recordFault);
    }
  }
  assert.deepEqual(faults, []);
  assert.deepEqual([...offered].sort(), (await menuRoutes(page)).sort());
  assert.deepEqual(await forbiddenCalls(page), []);
  assert.deepEqual(stage.browserErrors, []);
});
