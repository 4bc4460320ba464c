/** The menu and the tabs. */
import { Link, Navigate } from '@tanstack/react-router';
import { type ReactNode, useId } from 'react';
import { useTranslation } from 'react-i18next';
import type { MenuItem, Page } from './navigation.ts';
import { linkTo, useCurrentPage, useMenu } from './use-navigation.ts';

interface PageLinkProps {
  readonly page: Page;
  readonly className: string;
  readonly isCurrent: boolean;
  readonly children: ReactNode;
  onClick?(): void;
}

/** The router would mark `/mails` as current in each of its views, so the list of pages decides that instead. */
function PageLink({ page, isCurrent, ...props }: PageLinkProps) {
  return (
    <Link
      {...linkTo(page)}
      {...props}
      activeOptions={{ exact: true }}
      {...(isCurrent && { 'aria-current': 'page', 'data-status': 'active' })}
    />
  );
}

export function Menu({ onChosen }: { onChosen(): void }) {
  const { t } = useTranslation();
  const id = useId();
  const current = useCurrentPage().item;
  const items = useMenu();
  const renderItem = ({ label, icon: Icon, pages: [first] }: MenuItem) => (
    <li key={label}>
      <PageLink
        page={first as Page}
        className="sg-nav"
        isCurrent={label === current?.label}
        onClick={onChosen}
      >
        <Icon size={17} stroke={1.7} aria-hidden />
        {t(label)}
      </PageLink>
    </li>
  );
  return [...new Set(items.map(({ group }) => group))].map((group) => (
    <div key={group} className="sg-menu-group">
      <div id={id + group}>{t(`nav.group.${group}`)}</div>
      <ul aria-labelledby={id + group}>{items.filter((item) => item.group === group).map(renderItem)}</ul>
    </div>
  ));
}

/** The pages that share the current page's menu item. */
export function PageTabs() {
  const { t } = useTranslation();
  const { page: current, isExact } = useCurrentPage();
  const item = useMenu().find(({ pages }) => current && pages.includes(current));
  if (!item || item.pages.length < 2 || !isExact) return null;
  return (
    <nav className="sg-tabs" aria-label={t(item.label)}>
      {item.pages.map((page) => (
        <PageLink key={page.name} page={page} className="sg-tab" isCurrent={page === current}>
          {t(`nav.page.${page.name}`)}
        </PageLink>
      ))}
    </nav>
  );
}

/** Redirects to the first page below a path that the operator is offered. */
export function FirstPage({ below }: { below: string }) {
  const first = useMenu()
    .flatMap(({ pages }) => pages)
    .find(({ to }) => to.startsWith(below));
  return <Navigate {...linkTo(first ?? { to: '/' })} replace />;
}
