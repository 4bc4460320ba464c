/** Operates the menu of a member on the cluster page. */
import type { Page } from 'playwright-core';

const openMenu = (page: Page, member: string) =>
  page.getByRole('button', { name: `Actions for ${member}` }).click();

export async function chooseFor(page: Page, member: string, action: string): Promise<void> {
  await openMenu(page, member);
  await page.getByRole('menuitem', { name: action }).click();
}

export async function isOffered(page: Page, member: string, action: string): Promise<boolean> {
  await openMenu(page, member);
  await page.getByRole('menu').waitFor();
  const count = await page.getByRole('menuitem', { name: action }).count();
  await page.getByRole('menu').press('Escape'); // A dialog that has just closed may have taken the focus back.
  await page.getByRole('menu').waitFor({ state: 'detached' });
  return count > 0;
}
