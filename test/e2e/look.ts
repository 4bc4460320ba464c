/** What the browser tests look for on every page: no serious finding of axe, no page wider than its window. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import type { Page } from 'playwright-core';
import { until } from '../gateway/until.ts';

const SETTLE_MS = 5_000;
const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');

/** The paths in the menu and in the tabs of the page. */
export const OFFERED = `[...document.querySelectorAll('a.sg-nav, a.sg-tab')].map((link) => new URL(link.href).pathname)`;
/** The router has arrived, and its page is drawn with a heading and nothing that is still on its way. A closed tab asks for nothing. */
export const IS_DRAWN = `new Promise((done) => requestAnimationFrame(() => setTimeout(() => done(
  __TSR_ROUTER__.state.status === 'idle' && __TSR_ROUTER__.state.resolvedLocation?.pathname === location.pathname &&
  document.querySelector('main h1') !== null &&
  ![...document.querySelectorAll('main .mantine-Skeleton-root')].some((one) => one.checkVisibility())))))`;

interface AxeViolation {
  readonly id: string;
  readonly impact: string;
  readonly nodes: readonly { readonly html: string }[];
}

export async function accessible(page: Page, name: string): Promise<void> {
  await page.evaluate(AXE);
  const { violations } = (await page.evaluate('axe.run()')) as { violations: AxeViolation[] };
  const found = violations
    .filter(({ impact }) => impact === 'serious' || impact === 'critical')
    .map(({ id, nodes }) => `${id}: ${nodes.map((node) => node.html).join(' | ')}`);
  assert.deepEqual(found, [], name);
}

/** Controls of less than 24 px that have a neighbour too near (WCAG 2.2, 2.5.8); axe leaves this rule out by itself. */
export async function smallTargets(page: Page): Promise<string[]> {
  if (await page.evaluate('!window.axe')) await page.evaluate(AXE);
  const { violations } = await page.evaluate<{ violations: AxeViolation[] }>(
    `axe.run({ runOnly: ['target-size'] })`,
  );
  return violations.flatMap(({ nodes }) => nodes.map(({ html }) => `too small: ${html}`));
}

const NAME_PX_MIN = 80;
/** Names of which next to nothing is left beside what else is in their line. */
const SQUEEZED = `[...document.querySelectorAll('[data-truncate]')]
  .filter((one) => one.clientWidth < ${NAME_PX_MIN} && one.scrollWidth > one.clientWidth)
  .map((one) => one.textContent)`;

/** Also when something is still on its way out of a window that has become narrow. */
export async function fitsWidth(page: Page, name: string): Promise<void> {
  let over = 0;
  const fits = async (): Promise<boolean> => {
    over = Number(await page.evaluate('document.documentElement.scrollWidth - innerWidth'));
    return over <= 0;
  };
  await until(fits, SETTLE_MS, () => `${name} is ${over} px too wide`);
  let squeezed: unknown[] = [];
  const canBeRead = async (): Promise<boolean> => {
    squeezed = (await page.evaluate(SQUEEZED)) as unknown[];
    return squeezed.length === 0;
  };
  await until(canBeRead, SETTLE_MS, () => `${name}: names that cannot be read: ${squeezed.join(', ')}`);
}
