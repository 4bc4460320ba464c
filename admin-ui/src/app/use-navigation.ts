/** Hooks for the pages that are available to the operator's role, and for the current page. */
import { type LinkProps, useRouterState } from '@tanstack/react-router';
import { VIEWED_AT } from '#ui/api/past.ts';
import { useSession } from '#ui/auth/use-session.ts';
import { findPage, MENU, type MenuItem, type Page } from './navigation.ts';

export function useIsPageAvailable(): (page: Page) => boolean {
  const { allowed, mailbox } = useSession();
  return ({ requires, requiresInPast = requires, isDemoOnly }) =>
    (mailbox || !isDemoOnly) &&
    (VIEWED_AT === null ? requires : requiresInPast).some((procedure) => allowed.includes(procedure));
}

/** The menu, reduced to the pages that are listed for this operator. */
export function useMenu(): MenuItem[] {
  const isAvailable = useIsPageAvailable();
  return MENU.map((item) => ({
    ...item,
    pages: item.pages.filter((page) => !page.isUnlisted && isAvailable(page)),
  })).filter(({ pages }) => pages.length > 0);
}

/** The page on screen. While the next page is loading, this is still the previous one. */
export function useCurrentPage() {
  const match = useRouterState({ select: ({ matches }) => matches.at(-1) });
  const path = match?.pathname.replace(/(.)\/$/, '$1') ?? '';
  const page = findPage(path, match?.search ?? {});
  const item = MENU.find(({ pages }) => page && pages.includes(page));
  return { page, item, isExact: page?.to === path };
}

export const linkTo = ({ to, search = {} }: Pick<Page, 'to' | 'search'>) => ({ to, search }) as LinkProps;
