/** Tabs that link related pages, limited to those the operator may view. */
import { Stack, Tabs, type TabsProps } from '@mantine/core';
import { Link, type LinkProps, Navigate } from '@tanstack/react-router';
import type { ComponentType } from 'react';
import { useTranslation } from 'react-i18next';
import { useCan } from './use-session.ts';

export interface PageTab {
  readonly to: NonNullable<LinkProps['to']>;
  /** The label's translation key is `<topic>.tab.<name>`. */
  readonly name: string;
  /** The procedure that the page requires. */
  readonly needs: string;
}

export function PageTabs({ topic, tabs }: { topic: string; tabs: readonly PageTab[] }) {
  const { t } = useTranslation();
  const can = useCan();
  const visibleTabs = tabs.filter(({ needs }) => can(needs));
  if (visibleTabs.length < 2) return null;
  const hasNestedTabs = (to: string): boolean => tabs.some((tab) => tab.to.startsWith(`${to}/`));
  return (
    <nav className="sg-tabs" aria-label={t(`${topic}.nav`)}>
      {visibleTabs.map(({ to, name }) => (
        <Link
          key={to}
          to={to}
          className="sg-tab"
          activeOptions={{ exact: hasNestedTabs(to), includeSearch: false }}
        >
          {t(`${topic}.tab.${name}`)}
        </Link>
      ))}
    </nav>
  );
}

/** Redirects to the first tab that the operator may view. */
export function FirstTab({ tabs }: { tabs: readonly PageTab[] }) {
  const can = useCan();
  return <Navigate to={tabs.find(({ needs }) => can(needs))?.to ?? '/'} replace />;
}

interface PanelTabsProps extends TabsProps {
  readonly topic: string;
  readonly tabs: readonly { readonly name: string; readonly content: ComponentType }[];
}

/** Tabs within one page. Only the selected tab's content is mounted. */
export function PanelTabs({ topic, tabs, ...props }: PanelTabsProps) {
  const { t } = useTranslation();
  return (
    <Tabs {...props} keepMounted={false}>
      <Tabs.List>
        {tabs.map(({ name }) => (
          <Tabs.Tab key={name} value={name}>
            {t(`${topic}.tab.${name}`)}
          </Tabs.Tab>
        ))}
      </Tabs.List>
      {tabs.map(({ name, content: Content }) => (
        <Tabs.Panel key={name} value={name} pt="md">
          <Stack gap="md">
            <Content />
          </Stack>
        </Tabs.Panel>
      ))}
    </Tabs>
  );
}
