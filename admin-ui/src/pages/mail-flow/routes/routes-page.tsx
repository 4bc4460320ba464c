/** Where mail is delivered: the smart host, and the routes for individual domains and addresses. */

import { Button, Group } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { Card, PageHeader } from '#ui/components/layout.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { Notice } from '#ui/components/notice.tsx';
import { type RecordList, RecordTable, type RowAction, RowDialog } from '#ui/components/record-list.tsx';
import { BodyText, Hint, ItemTitle } from '#ui/components/text.tsx';
import { SourceNotice, settingValue, YamlLink } from '#ui/pages/system/settings/setting-form.tsx';
import { WithSettings } from '#ui/pages/system/settings/settings-notices.tsx';
import type { SettingsState } from '#ui/pages/system/settings/use-settings.ts';
import { isSmartHost, type Route } from './route.ts';
import { formatRouteServer, formatRouteTls, Recipients, TlsBadge } from './route-cells.tsx';
import { RouteTestCard } from './route-test-card.tsx';
import { ROUTES_SETTING, useRoutes } from './use-routes.tsx';

const formatRouteUser = ({ user, oauth }: Route): string | null =>
  oauth ? `${user} (OAuth)` : (user ?? null);

export function RoutesPage() {
  const { t } = useTranslation();
  return (
    <>
      <PageHeader title={t('nav.page.routes')} lead={t('routes.lead')} />
      <WithSettings>{(state) => <Routes state={state} />}</WithSettings>
    </>
  );
}

function Routes({ state }: { state: SettingsState }) {
  const { t } = useTranslation();
  const list = useRoutes(state);
  const namedRoutes: RecordList<Route> = {
    ...list,
    textPrefix: 'routes.named',
    fields: [
      { path: 'name', kind: 'text', required: true, syntax: 'routeName', isWide: true },
      ...list.fields.filter(({ path }) => path !== 'domain'),
      { path: 'organisation', kind: 'text', isAdvanced: true, isWide: true },
    ],
    isOrdered: false,
  };
  const serverColumns: Column<Route>[] = [
    {
      label: t('routes.field.host'),
      value: (route) => [formatRouteServer(t, route), ...(route.otherHosts ?? [])].join(', '),
    },
    {
      label: t('routes.field.tls'),
      value: (route) => formatRouteTls(t, route),
      render: (route) => <TlsBadge route={route} />,
    },
    { label: t('routes.field.user'), value: (route) => formatRouteUser(route) },
  ];
  return (
    <>
      {settingValue(state, 'tryOut') === true && <Notice tone="warn">{t('routes.demo')}</Notice>}
      <SourceNotice state={state} names={[ROUTES_SETTING]} />
      <SmartHostCard routes={list} />
      <RecordTable
        list={list}
        rows={list.rows.filter(({ name }) => name === undefined)}
        aside={<YamlLink name={ROUTES_SETTING} />}
        columns={[
          {
            label: t('routes.field.domain'),
            value: list.getLabel,
            render: (route) => <Recipients route={route} list={list} />,
          },
          ...serverColumns,
        ]}
      />
      <RecordTable
        list={namedRoutes}
        rows={list.rows.filter(({ name }) => name !== undefined)}
        columns={[{ label: t('routes.field.name'), value: list.getLabel }, ...serverColumns]}
      />
      {/* The key discards the results when a route changes. */}
      {list.rows.length > 0 && <RouteTestCard key={JSON.stringify(list.rows)} />}
    </>
  );
}

function SmartHostCard({ routes }: { routes: RecordList<Route> }) {
  const { t } = useTranslation();
  const [action, setAction] = useState<RowAction<Route> | null>(null);
  const row = routes.rows.find(isSmartHost);
  const list = {
    ...routes,
    textPrefix: 'routes.smartHost',
    fields: routes.fields.filter(({ path }) => path !== 'domain'),
    blank: { domain: '*' },
    isOrdered: false,
  };
  return (
    <Card title={t('routes.smartHost.title')}>
      {row ? (
        <Group gap="sm">
          <ItemTitle>{formatRouteServer(t, row)}</ItemTitle>
          <TlsBadge route={row} />
          {row.user && <Hint long>{t('routes.smartHost.user', { user: formatRouteUser(row) })}</Hint>}
        </Group>
      ) : (
        <BodyText>{t('routes.smartHost.none')}</BodyText>
      )}
      {list.canEdit && (
        <Group gap="xs">
          <Button onClick={() => setAction({ list, kind: 'edit', row })}>
            {t(row ? 'routes.smartHost.edit' : 'routes.smartHost.add')}
          </Button>
          {row && (
            <SecondaryButton onClick={() => setAction({ list, kind: 'delete', row })}>
              {t('routes.smartHost.delete')}
            </SecondaryButton>
          )}
        </Group>
      )}
      {action && <RowDialog action={action} onClose={() => setAction(null)} />}
    </Card>
  );
}
