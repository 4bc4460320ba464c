/** The operator's view of the list of pages: what their role is offered, and where they are. */
import { type LinkProps, useRouterState } from '@tanstack/react-router';
import { VIEWED_AT } from '#ui/api/past.ts';
import { useSession } from '#ui/auth/use-session.ts';
import { MENU, type MenuItem, type Page, pageAt } from './navigation.ts';

export function useIsOffered(): (page: Page) => boolean {
  const { allowed, mailbox } = useSession();
  return ({ needs, needsInPast = needs, isDemoOnly }) =>
    (mailbox || !isDemoOnly) &&
    (VIEWED_AT === null ? needs : needsInPast).some((procedure) => allowed.includes(procedure));
}

/** The menu, reduced to the pages that are listed for this operator. */
export function useMenu(): MenuItem[] {
  const isOffered = useIsOffered();
  return MENU.map((item) => ({
    ...item,
    pages: item.pages.filter((page) => !page.isUnlisted && isOffered(page)),
  })).filter(({ pages }) => pages.length > 0);
}

/** The page on screen. While the next page is loading, this is still the previous one. */
export function useCurrentPage() {
  const shown = useRouterState({ select: ({ matches }) => matches.at(-1) });
  const path = shown?.pathname.replace(/(.)\/$/, '$1') ?? '';
  const page = pageAt(path, shown?.search ?? {});
  const item = MENU.find(({ pages }) => page && pages.includes(page));
  return { page, item, isExact: page?.to === path };
}

export const linkTo = ({ to, search = {} }: Pick<Page, 'to' | 'search'>) => ({ to, search }) as LinkProps;
