/** The frame around every page: navigation, preferences and the signed-in operator. */

import { AppShell, Box, Burger, FocusTrap, Group, ScrollArea, Stack } from '@mantine/core';
import { useMediaQuery, useWindowEvent } from '@mantine/hooks';
import {
  IconBook2,
  IconCertificate,
  IconChecks,
  IconFileText,
  IconHeartbeat,
  IconHistory,
  IconInbox,
  IconListDetails,
  IconLogout,
  IconMail,
  IconMailbox,
  IconRoute,
  IconServer2,
  IconSettings,
  IconShieldCheck,
  IconUsers,
} from '@tabler/icons-react';
import { Link, Navigate, useLocation } from '@tanstack/react-router';
import { lazy, type ReactNode, Suspense, useRef, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { VIEWED_AT } from '../api/past.ts';
import { useCan, useSession, useSignOut } from '../auth/use-session.ts';
import { RowButton, SubtleButton } from '../components/buttons.tsx';
import { PageHeader } from '../components/layout.tsx';
import { Logo } from '../components/logo.tsx';
import { Notice } from '../components/notice.tsx';
import { ColourSchemeSwitch, LanguageSelect } from '../components/preferences.tsx';
import { Caption } from '../components/text.tsx';
import { toastError } from '../components/toast.tsx';
import { SYSTEM_TABS } from '../pages/system/system-tabs.tsx';

const NAV_ITEMS = [
  { to: '/', name: 'overview', icon: IconHeartbeat, needs: 'status.overview' },
  { to: '/mails', name: 'mails', icon: IconMail, needs: 'mails.list' },
  { to: '/mail-flow', name: 'mailFlow', icon: IconRoute, needs: 'cloud.list' },
  { to: '/certificates', name: 'certificates', icon: IconCertificate, needs: 'certificates.list' },
  { to: '/people', name: 'people', icon: IconUsers, needs: 'people.domains' },
  { to: '/rules', name: 'rules', icon: IconListDetails, needs: 'policy.state' },
  { to: '/pdf', name: 'pdf', icon: IconFileText, needs: ['pdf.statistics', 'pdf.pairs'] },
  { to: '/webmail', name: 'webmail', icon: IconMailbox, needs: ['webmail.statistics', 'webmail.servers'] },
  { to: '/approvals', name: 'approvals', icon: IconChecks, needs: 'approvals.list' },
  { to: '/log', name: 'log', icon: IconBook2, needs: 'audit.events' },
  {
    to: '/cluster',
    name: 'cluster',
    icon: IconServer2,
    needs: VIEWED_AT === null ? 'cluster.status' : 'keyHome.status',
  },
  { to: '/system', name: 'system', icon: IconSettings, needs: SYSTEM_TABS.map(({ needs }) => needs) },
  { to: '/operators', name: 'operators', icon: IconShieldCheck, needs: 'operators.list' },
  { to: '/mailbox', name: 'mailbox', icon: IconInbox, needs: 'mailbox.list' },
] as const;

/** Pages in these sections can render without making a forbidden call, so nothing else would show that access is denied. */
const RESTRICTED_SECTIONS: readonly string[] = ['/log', '/operators'];
const isInSection = (item: string, path: string): boolean =>
  path === item || (RESTRICTED_SECTIONS.includes(item) && path.startsWith(`${item}/`));

export function Shell({ children }: { children: ReactNode }) {
  const { t } = useTranslation();
  const { opened, isHidden, burger, open, close } = usePhoneMenu();
  const session = useSession();
  const signOut = useSignOut();
  const isPermitted = ({ needs }: (typeof NAV_ITEMS)[number]): boolean =>
    [needs].flat().some((procedure) => session.allowed.includes(procedure));
  const items = NAV_ITEMS.filter((item) => isPermitted(item) && (item.name !== 'mailbox' || session.mailbox));
  // The overview covers the whole gateway, so an operator limited to one organisation starts at their first available
  // page.
  const [home] = items;
  const path = useLocation({ select: ({ pathname }) => pathname });
  // At a past moment, a page is also unavailable if none of its data is in the log. The page reports that itself.
  const forbiddenItem =
    VIEWED_AT === null && NAV_ITEMS.find((item) => isInSection(item.to, path) && !isPermitted(item));
  const content = forbiddenItem ? <Forbidden title={t(`${forbiddenItem.name}.nav`)} /> : children;
  return (
    <AppShell
      layout="alt"
      header={{ height: { base: 56, sm: 0 } }}
      navbar={{ width: 248, breakpoint: 'sm', collapsed: { mobile: !opened } }}
      padding={{ base: 'md', sm: 'xl' }}
    >
      <a className="sg-skip" href="#main">
        {t('skip')}
      </a>
      <AppShell.Header hiddenFrom="sm" px="md">
        <Group h="100%" justify="space-between">
          <Logo />
          <Burger
            ref={burger}
            opened={opened}
            onClick={open}
            aria-label={t('menu')}
            aria-expanded={opened}
            size="sm"
          />
        </Group>
      </AppShell.Header>
      <FocusTrap active={opened}>
        <AppShell.Navbar p="md" aria-label={t('menu')} inert={isHidden} style={{ overflowY: 'auto' }}>
          <Group justify="space-between" pb="lg" pt={4} px={6}>
            <Logo />
            <Burger opened={opened} onClick={close} aria-label={t('close')} size="sm" hiddenFrom="sm" />
          </Group>
          <AppShell.Section grow component={ScrollArea} mih={120}>
            <Stack gap={2}>
              {items.map(({ to, name, icon: Icon }) => (
                <Link
                  key={to}
                  to={to}
                  className="sg-nav"
                  activeOptions={{ exact: to === '/' }}
                  onClick={close}
                >
                  <Icon size={20} stroke={1.7} aria-hidden />
                  {t(`${name}.nav`)}
                </Link>
              ))}
            </Stack>
          </AppShell.Section>
          <Stack gap="xs" pt="md">
            <PastButton />
            <Group gap="xs" wrap="nowrap">
              <Box flex={1}>
                <ColourSchemeSwitch />
              </Box>
              <LanguageSelect />
            </Group>
            <Group justify="space-between" wrap="nowrap" gap="xs">
              <Box style={{ minWidth: 0 }}>
                <Link to="/password" className="sg-me" title={t('account.title')} onClick={close}>
                  {session.name}
                </Link>
                <Caption truncate>
                  {[
                    session.organisation ?? [],
                    session.roles.map((role) => t(`role.${role}`)),
                    session.ownRoles,
                  ]
                    .flat()
                    .join(', ')}
                </Caption>
              </Box>
              <SubtleButton
                leftSection={<IconLogout size={16} aria-hidden />}
                onClick={() => signOut().catch(toastError)}
              >
                {t('signOut')}
              </SubtleButton>
            </Group>
          </Stack>
        </AppShell.Navbar>
      </FocusTrap>
      <AppShell.Main id="main" tabIndex={-1}>
        <Stack gap="lg" maw={1120} mx="auto">
          {path === '/' && home && home.to !== '/' ? <Navigate to={home.to} replace /> : content}
        </Stack>
      </AppShell.Main>
    </AppShell>
  );
}

const DESKTOP_QUERY = '(min-width: 48em)'; // Mantine's `sm` breakpoint.

/** On a phone the menu is either hidden or overlays the page. Escape closes it and returns the focus to its button. */
function usePhoneMenu() {
  const isPhone = !useMediaQuery(DESKTOP_QUERY, true, { getInitialValueInEffect: false });
  const [isRequested, setRequested] = useState(false);
  const burger = useRef<HTMLButtonElement>(null);
  const opened = isPhone && isRequested;
  const close = (): void => {
    if (opened) burger.current?.focus();
    setRequested(false);
  };
  useWindowEvent('keydown', ({ key }) => key === 'Escape' && close());
  return { opened, isHidden: isPhone && !opened, burger, open: () => setRequested(true), close };
}

const PointInTimeDialog = lazy(() => import('./point-in-time-dialog.tsx'));

/** The menu button for viewing a past state, shown to operators who have that permission. */
function PastButton() {
  const { t } = useTranslation();
  const [opened, setOpened] = useState(false);
  if (!useCan()('audit.moment')) return null;
  return (
    <>
      <RowButton leftSection={<IconHistory size={16} aria-hidden />} onClick={() => setOpened(true)}>
        {t('past.open')}
      </RowButton>
      <Suspense>{opened && <PointInTimeDialog onClose={() => setOpened(false)} />}</Suspense>
    </>
  );
}

/** Shown instead of a page that the operator may not access. */
function Forbidden({ title }: { title: string }) {
  const { t } = useTranslation();
  return (
    <>
      <PageHeader title={title} />
      <Notice tone="calm" title={t('error.forbidden')} />
    </>
  );
}
