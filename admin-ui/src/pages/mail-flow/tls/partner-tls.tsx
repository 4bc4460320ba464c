/** TLS requirements for partner domains. Each is a route to the domain's own MX hosts. */

import { useTranslation } from 'react-i18next';
import { Notice } from '#ui/components/notice.tsx';
import type { Field } from '#ui/components/record.ts';
import { type RecordList, RecordTable } from '#ui/components/record-list.tsx';
import { SourceNotice } from '#ui/pages/system/settings/setting-form.tsx';
import type { SettingsState } from '#ui/pages/system/settings/use-settings.ts';
import { findOverlappingRoute, RECIPIENT_MX, type Route } from '../routes/route.ts';
import { formatRouteServer, formatRouteTls, Recipients, TlsBadge } from '../routes/route-cells.tsx';
import { ROUTES_SETTING, useRoutes } from '../routes/use-routes.tsx';

const FIELDS: readonly Field[] = [
  { path: 'domain', kind: 'text', required: true, syntax: 'domain', isWide: true },
  {
    path: 'tls',
    kind: 'choice',
    choices: ['verified', 'mandatory', 'opportunistic', 'none'],
    fallback: 'opportunistic',
    isWide: true,
  },
  { path: 'tlsMethod', kind: 'switch', isWide: true },
];

export function PartnerTls({ state }: { state: SettingsState }) {
  const { t } = useTranslation();
  const routes = useRoutes(state);
  const isDirect = ({ host }: Route): boolean => host === RECIPIENT_MX;
  const list: RecordList<Route> = {
    ...routes,
    textPrefix: 'routes.partner',
    fields: FIELDS,
    blank: { host: RECIPIENT_MX, tls: 'verified' },
    isOrdered: false,
    renderNotes(route) {
      const bypassed = route?.domain && findOverlappingRoute(route, routes.rows);
      return (
        <>
          {bypassed && !isDirect(bypassed) && (
            <Notice tone="warn">
              {t('routes.partner.bypasses', { server: formatRouteServer(t, bypassed) })}
            </Notice>
          )}
          {routes.renderNotes?.(route)}
        </>
      );
    },
  };
  return (
    <>
      <SourceNotice state={state} names={[ROUTES_SETTING]} />
      <RecordTable
        list={list}
        rows={list.rows.filter((route) => isDirect(route) && route.name === undefined)}
        columns={[
          {
            label: t('list.domain'),
            value: list.getLabel,
            render: (route) => <Recipients route={route} list={list} />,
          },
          {
            label: t('routes.field.tls'),
            value: (route) => formatRouteTls(t, route),
            render: (route) => <TlsBadge route={route} />,
          },
        ]}
      />
    </>
  );
}
