/**
 * Every page in every role, in a real browser. What menu and tabs offer opens without a refusal; every other page says that it is
 * not for this role. The same for each single permission of custom roles.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import { ROLES } from '#domain/operators/role.ts';
import { PERMISSIONS } from '#node/web/api/permissions.ts';
import { until } from '../gateway/until.ts';
import { IS_DRAWN, OFFERED } from './look.ts';
import { DESK, type PageStage, PHONE, pageStage } from './page-stage.ts';

const PATIENCE_MS = 120_000;

/** The role may read these, and reaches them by a link; its menu does not have them. */
const BY_LINK: Readonly<Record<string, string>> = {
  'policy-operator': '/certificates/time-stamps',
  auditor: '/system/setup',
};

describe('the pages in each role', () => {
  let stage: PageStage;
  let page: Page;
  let everyPage: string[] = [];
  let underWay = 0;
  const refused: string[] = [];

  before(async () => {
    stage = await pageStage();
    ({ page } = stage);
    await page.emulateMedia({ reducedMotion: 'reduce' });
    await stage.signIn();
    await page.route('**/trpc/**', async (route) => {
      underWay += 1;
      try {
        const response = await route.fetch();
        const answers: { error?: { data: { code: string; path: string } } }[] = [
          await response.json(),
        ].flat();
        for (const { error } of answers) if (error?.data.code === 'FORBIDDEN') refused.push(error.data.path);
        await route.fulfill({ response });
      } catch {
        // The page was left meanwhile.
      } finally {
        underWay -= 1;
      }
    });
  });
  after(() => stage?.dispose());

  /** The session stays: roles are looked up at each request. */
  async function become(rights: object): Promise<void> {
    const { operators } = stage.web.state;
    await page.goto('about:blank');
    await until(
      () => underWay === 0,
      PATIENCE_MS,
      () => 'calls are still under way',
    );
    operators.set('admin', { ...operators.get('admin')!, ...rights });
    refused.length = 0;
    await page.goto(`${stage.web.url}/password`);
    await page.locator('main h1').waitFor();
  }

  async function open(path: string): Promise<void> {
    await page.evaluate(`history.pushState({}, '', ${JSON.stringify(path)})`);
    await until(
      async () => (await page.evaluate(IS_DRAWN)) === true && underWay === 0,
      PATIENCE_MS,
      () => path,
    );
  }

  async function walk(each: (path: string) => Promise<void> = async () => {}): Promise<string[]> {
    const found = new Set(await page.evaluate<string[]>(OFFERED));
    for (const path of found) {
      await open(path);
      assert.deepEqual(refused, [], `${path} asks for what is refused`);
      for (const more of await page.evaluate<string[]>(OFFERED)) found.add(more);
      await each(path);
    }
    return [...found];
  }

  it('are all offered to an administrator, accessible, and fit a phone', async () => {
    await become({ roles: ['administrator'] });
    everyPage = await walk(async (path) => {
      await stage.accessible(path);
      await stage.shot(`walk${path.replaceAll('/', '-')}`);
      await page.setViewportSize(PHONE);
      await stage.fitsWidth(path);
      await page.setViewportSize(DESK);
    });
    assert.ok(everyPage.length >= 30, everyPage.join(' '));
  });

  for (const role of ROLES.slice(1)) {
    it(`${role}: opens what is offered, and is told about the rest`, async () => {
      await become({ roles: [role] });
      const offered = await walk();
      const others = everyPage.filter((path) => !offered.includes(path));
      if (role === 'auditor') assert.deepEqual(others, ['/system/setup']);
      else assert.ok(others.length > 10);
      for (const path of others.filter((one) => one !== BY_LINK[role])) {
        await open(path);
        if (new URL(page.url()).pathname !== path) continue; // A place of the menu that leads on.
        await page
          .getByText('Your roles do not allow')
          .first()
          .waitFor()
          .catch(() => assert.fail(path));
      }
    });
  }

  it('each permission alone leads to pages that work', async () => {
    const areas = new Map(PERMISSIONS.map(({ area, name }) => [area, name])); // To change, where there is that.
    for (const permission of areas.values()) {
      await become({ roles: [], permissions: [permission] });
      const offered = await walk().catch((error: Error) => assert.fail(`${permission}: ${error.message}`));
      assert.ok(
        offered.some((path) => !['/', '/approvals'].includes(path)),
        `${permission} has no page`,
      );
    }
  });
});
