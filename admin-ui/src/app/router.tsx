/** The UI's routes. All pages but the overview are loaded on demand. */

import {
  createRootRoute,
  createRoute,
  createRouter,
  lazyRouteComponent as lazy,
  type RouteComponent,
  redirect,
} from '@tanstack/react-router';
import { VIEWED_AT } from '#ui/api/past.ts';
import { OverviewPage } from '#ui/pages/overview/overview-page.tsx';
import { AuthGate } from './auth-gate.tsx';
import { NotFound, UnexpectedError } from './error-pages.tsx';
import { FirstPage } from './menu.tsx';
import { type Search, scalarParams, textParams } from './url-params.ts';

type SetupSearch = Search<'step' | 'from' | 'to'> & { since?: number | undefined };

const root = createRootRoute({
  component: AuthGate,
  notFoundComponent: NotFound,
  // Every link preserves the past moment being viewed. A position is passed as a number, because the router would quote
  // a string.
  search: {
    middlewares: [
      ({ search, next }) => ({
        ...next(search),
        ...(VIEWED_AT && { at: /^\d+$/.test(VIEWED_AT) ? Number(VIEWED_AT) : VIEWED_AT }),
      }),
    ],
  },
});

const overview = createRoute({ getParentRoute: () => root, path: '/', component: OverviewPage });
const messages = createRoute({
  getParentRoute: () => root,
  path: '/mails',
  validateSearch: scalarParams(
    'view',
    'group',
    'order',
    'open',
    'search',
    'from',
    'to',
    'address',
    'direction',
    'left',
    'status',
    'state',
    'rule',
    'server',
    'since',
    'until',
    'domain',
    'kind',
    'age',
  ),
  component: lazy(() => import('#ui/pages/messages/messages-page.tsx'), 'MessagesPage'),
});
const certificates = createRoute({
  getParentRoute: () => root,
  path: '/certificates',
  validateSearch: textParams('search', 'kind'),
  component: lazy(() => import('#ui/pages/certificates/list/certificates-page.tsx'), 'CertificatesPage'),
});
const policy = createRoute({
  getParentRoute: () => root,
  path: '/rules',
  validateSearch: scalarParams('organisation', 'tab'),
  component: lazy(() => import('#ui/pages/policy/policy-page.tsx'), 'PolicyPage'),
});
const recovery = createRoute({
  getParentRoute: () => root,
  path: '/certificates/recovery',
  validateSearch: textParams('address'),
  component: lazy(() => import('#ui/pages/certificates/recovery/recovery-page.tsx'), 'RecoveryPage'),
});
const systemSetup = createRoute({
  getParentRoute: () => root,
  path: '/system/setup',
  validateSearch: (search: Record<string, unknown>): SetupSearch => ({
    ...textParams('step', 'from', 'to')(search),
    since: typeof search.since === 'number' ? search.since : undefined,
  }),
  component: lazy(() => import('#ui/pages/system/setup/setup-page.tsx'), 'SetupPage'),
});
const auditLog = createRoute({
  getParentRoute: () => root,
  path: '/log',
  validateSearch: scalarParams('show', 'search', 'actor', 'kind', 'from', 'to'),
  component: lazy(() => import('#ui/pages/audit-log/audit-log-page.tsx'), 'AuditLogPage'),
});
const auditLogChanges = createRoute({
  getParentRoute: () => root,
  path: '/log/difference',
  validateSearch: scalarParams('from', 'to'),
  component: lazy(() => import('#ui/pages/audit-log/changes-page.tsx'), 'ChangesPage'),
});
const users = createRoute({
  getParentRoute: () => root,
  path: '/people',
  validateSearch: scalarParams('search'),
  component: lazy(() => import('#ui/pages/users/users-page.tsx'), 'UsersPage'),
});
const externalUsers = createRoute({
  getParentRoute: () => root,
  path: '/external-users',
  validateSearch: scalarParams('search'),
  component: lazy(() => import('#ui/pages/users/external-users-page.tsx'), 'ExternalUsersPage'),
});
const erasure = createRoute({
  getParentRoute: () => root,
  path: '/people/erasure',
  validateSearch: textParams('address'),
  component: lazy(() => import('#ui/pages/users/erasure-page.tsx'), 'ErasurePage'),
});
const reports = createRoute({
  getParentRoute: () => root,
  path: '/reports',
  validateSearch: scalarParams('month', 'by', 'organisation'),
  component: lazy(() => import('#ui/pages/reports/reports-page.tsx'), 'ReportsPage'),
});
const auditLogHistory = createRoute({
  getParentRoute: () => root,
  path: '/log/history',
  validateSearch: scalarParams('of', 'id', 'organisation'),
  component: lazy(() => import('#ui/pages/audit-log/history-page.tsx'), 'HistoryPage'),
});
const auditReports = createRoute({
  getParentRoute: () => root,
  path: '/log/reports',
  validateSearch: scalarParams('kind', 'id'),
  component: lazy(() => import('#ui/pages/audit-log/reports/audit-reports-page.tsx'), 'AuditReportsPage'),
});
const queue = createRoute({
  getParentRoute: () => root,
  path: '/mail-flow/queue',
  validateSearch: scalarParams('search', 'state'),
  beforeLoad: ({ search }) => redirect({ to: '/mails', search: { ...search, view: 'queue' }, replace: true }),
});
const quarantine = createRoute({
  getParentRoute: () => root,
  path: '/mails/held',
  beforeLoad: () => redirect({ to: '/mails', search: { view: 'quarantine' }, replace: true }),
});
const legacyConnectionRules = createRoute({
  getParentRoute: () => root,
  path: '/mail-flow/door', // legacy name
  beforeLoad: () => redirect({ to: '/mail-flow/connection-rules', replace: true }),
});

const systemSettings = createRoute({
  getParentRoute: () => root,
  path: '/system/settings',
  validateSearch: textParams('open'),
  component: lazy(() => import('#ui/pages/system/settings/settings-page.tsx'), 'SettingsPage'),
});

/** A path that only leads to the pages below it. */
const section = <Path extends string>(path: Path) =>
  createRoute({ getParentRoute: () => root, path, component: () => <FirstPage pathPrefix={path} /> });

/** A lazily loaded page without search parameters. */
const page = <Path extends string, Name extends string>(
  path: Path,
  load: () => Promise<Record<NoInfer<Name>, RouteComponent>>,
  name: Name,
) => createRoute({ getParentRoute: () => root, path, component: lazy(load, name) as RouteComponent });

export const router = createRouter({
  routeTree: root.addChildren([
    overview,
    messages,
    quarantine,
    legacyConnectionRules,
    page('/mails/$spoolId', () => import('#ui/pages/messages/message-page.tsx'), 'MessagePage'),
    certificates,
    page(
      '/certificates/$technology/$fingerprint',
      () => import('#ui/pages/certificates/list/certificate-page.tsx'),
      'CertificatePage',
    ),
    page('/approvals', () => import('#ui/pages/approvals/approvals-page.tsx'), 'ApprovalsPage'),
    page(
      '/certificates/discovery',
      () => import('#ui/pages/certificates/discovery/discovery-page.tsx'),
      'DiscoveryPage',
    ),
    page(
      '/certificates/servers',
      () => import('#ui/pages/certificates/key-servers/key-servers-page.tsx'),
      'KeyServersPage',
    ),
    page(
      '/certificates/authorities',
      () => import('#ui/pages/certificates/authorities/authorities-page.tsx'),
      'AuthoritiesPage',
    ),
    page(
      '/certificates/trusted',
      () => import('#ui/pages/certificates/trusted/trusted-page.tsx'),
      'TrustedPage',
    ),
    recovery,
    page(
      '/certificates/first-use',
      () => import('#ui/pages/certificates/first-use/first-use-page.tsx'),
      'FirstUsePage',
    ),
    page(
      '/certificates/conflicts',
      () => import('#ui/pages/certificates/conflicts/conflicts-page.tsx'),
      'ConflictsPage',
    ),
    page(
      '/certificates/import',
      () => import('#ui/pages/certificates/bulk-import/bulk-import-page.tsx'),
      'BulkImportPage',
    ),
    page(
      '/certificates/ending',
      () => import('#ui/pages/certificates/expiring/expiring-page.tsx'),
      'ExpiringPage',
    ),
    page(
      '/certificates/time-stamps',
      () => import('#ui/pages/certificates/time-stamps/time-stamps-page.tsx'),
      'TimeStampsPage',
    ),
    page('/system/backup', () => import('#ui/pages/system/backup/backup-page.tsx'), 'BackupPage'),
    page('/mail-flow/routes', () => import('#ui/pages/mail-flow/routes/routes-page.tsx'), 'RoutesPage'),
    page(
      '/mail-flow/listeners',
      () => import('#ui/pages/mail-flow/listeners/listeners-page.tsx'),
      'ListenersPage',
    ),
    page('/mail-flow/limits', () => import('#ui/pages/mail-flow/limits/limits-page.tsx'), 'LimitsPage'),
    page(
      '/mail-flow/inbound-tls',
      () => import('#ui/pages/mail-flow/inbound-tls/inbound-tls-page.tsx'),
      'InboundTlsPage',
    ),
    page('/mail-flow/tls', () => import('#ui/pages/mail-flow/tls/tls-page.tsx'), 'TlsPage'),
    page(
      '/mail-flow/connection-rules',
      () => import('#ui/pages/mail-flow/connection-rules/connection-rules-page.tsx'),
      'ConnectionRulesPage',
    ),
    page('/mail-flow/devices', () => import('#ui/pages/mail-flow/devices/devices-page.tsx'), 'DevicesPage'),
    page(
      '/mail-flow/scanners',
      () => import('#ui/pages/mail-flow/scanners/scanners-page.tsx'),
      'ScannersPage',
    ),
    page('/mail-flow/dkim', () => import('#ui/pages/mail-flow/dkim/dkim-page.tsx'), 'DkimPage'),
    page('/system/add-in', () => import('#ui/pages/system/add-in/add-in-page.tsx'), 'AddInPage'),
    page('/system/features', () => import('#ui/pages/system/features/features-page.tsx'), 'FeaturesPage'),
    page('/system/machines', () => import('#ui/pages/system/machines/machines-page.tsx'), 'MachinesPage'),
    page(
      '/system/certificates',
      () => import('#ui/pages/system/server-certificates/server-certificates-page.tsx'),
      'ServerCertificatesPage',
    ),
    page('/system/network', () => import('#ui/pages/system/network/network-page.tsx'), 'NetworkPage'),
    page('/system/alarms', () => import('#ui/pages/system/alerts/alerts-page.tsx'), 'AlertsPage'),
    users,
    page(
      '/people/directories',
      () => import('#ui/pages/users/directories/directories-page.tsx'),
      'DirectoriesPage',
    ),
    page('/people/delegates', () => import('#ui/pages/users/delegates-page.tsx'), 'DelegatesPage'),
    erasure,
    page('/people/$address', () => import('#ui/pages/users/details/address-page.tsx'), 'AddressPage'),
    externalUsers,
    page('/external-users/$address', () => import('#ui/pages/users/details/address-page.tsx'), 'AddressPage'),
    page('/domains', () => import('#ui/pages/users/domains-page.tsx'), 'DomainsPage'),
    page('/domains/$domain', () => import('#ui/pages/users/details/domain-page.tsx'), 'DomainPage'),
    policy,
    page('/pdf', () => import('#ui/pages/pdf/pdf-page.tsx'), 'PdfPage'),
    page('/webmail', () => import('#ui/pages/webmail/webmail-page.tsx'), 'WebmailPage'),
    section('/mail-flow'),
    queue,
    systemSettings,
    systemSetup,
    reports,
    page('/mail-flow/cloud', () => import('#ui/pages/mail-flow/cloud/cloud-page.tsx'), 'CloudPage'),
    page(
      '/mail-flow/cloud/$name',
      () => import('#ui/pages/mail-flow/cloud/cloud-server-page.tsx'),
      'CloudServerPage',
    ),
    auditLog,
    auditLogChanges,
    auditLogHistory,
    auditReports,
    page('/operators/tokens', () => import('#ui/pages/operators/tokens/tokens-page.tsx'), 'TokensPage'),
    page('/operators', () => import('#ui/pages/operators/operators-page.tsx'), 'OperatorsPage'),
    page('/operators/roles', () => import('#ui/pages/operators/roles-page.tsx'), 'RolesPage'),
    page(
      '/operators/organisations',
      () => import('#ui/pages/operators/organisations-page.tsx'),
      'OrganisationsPage',
    ),
    page('/cluster', () => import('#ui/pages/cluster/cluster-page.tsx'), 'ClusterPage'),
    section('/system'),
    page('/mailbox', () => import('#ui/pages/mailbox/mailbox-page.tsx'), 'MailboxPage'),
    page(
      '/operators/sign-in',
      () => import('#ui/pages/operators/sign-in/sign-in-settings-page.tsx'),
      'SignInSettingsPage',
    ),
    page('/password', () => import('#ui/auth/account-page.tsx'), 'AccountPage'),
  ]),
  pathParamsAllowedCharacters: ['@'],
  defaultPreload: 'intent',
  defaultErrorComponent: UnexpectedError,
  scrollRestoration: true,
});

declare module '@tanstack/react-router' {
  interface Register {
    router: typeof router;
  }
}
