/** The addresses of the page; the pages are fetched after the sign-in, when the first of them is opened. */

import { createRootRoute, createRoute, createRouter, lazyRouteComponent } from '@tanstack/react-router';
import { AT } from '../api/past.ts';
import { machineRoutes } from '../pages/system/machine-routes.ts';
import { FirstSystemPage } from '../pages/system/system-tabs.tsx';
import { Gate } from './gate.tsx';
import { NotFound } from './not-found.tsx';
import { Unexpected } from './unexpected.tsx';

const text = (value: unknown): string => (typeof value === 'string' ? value.slice(0, 320) : '');

const FILTERS = ['from', 'to', 'rule', 'server', 'left', 'since', 'until'] as const;
type MailFilters = Partial<Record<(typeof FILTERS)[number], string>>;

/** Of the search in mails; only those that are set stand in the address. */
const mailFilters = (search: Record<string, unknown>): MailFilters =>
  Object.fromEntries(FILTERS.flatMap((name) => (text(search[name]) ? [[name, text(search[name])]] : [])));

/** Of these names, those that are set. The router reads digits as a number. */
const given =
  <Name extends string>(...names: Name[]) =>
  (search: Record<string, unknown>): { [One in Name]?: string | undefined } =>
    Object.fromEntries(
      names.flatMap((name) => (search[name] ? [[name, text(String(search[name]))]] : [])),
    ) as never;

type SetupSearch = { [Name in 'step' | 'from' | 'to']?: string | undefined } & { since?: number | undefined };

const root = createRootRoute({
  component: Gate,
  notFoundComponent: NotFound,
  // Every link keeps the past moment that is shown. As a text, a position would get quotes.
  search: {
    middlewares: [
      ({ search, next }) => ({ ...next(search), ...(AT && { at: /^\d+$/.test(AT) ? Number(AT) : AT }) }),
    ],
  },
});

const overview = createRoute({
  getParentRoute: () => root,
  path: '/',
  component: lazyRouteComponent(() => import('../pages/overview/overview-page.tsx'), 'OverviewPage'),
});
const mails = createRoute({
  getParentRoute: () => root,
  path: '/mails',
  validateSearch: (search: Record<string, unknown>) => ({
    search: text(search.search) || undefined,
    state: text(search.state) || undefined,
    ...mailFilters(search),
  }),
  component: lazyRouteComponent(() => import('../pages/mails/mails-page.tsx'), 'MailsPage'),
});
const mail = createRoute({
  getParentRoute: () => root,
  path: '/mails/$spoolId',
  component: lazyRouteComponent(() => import('../pages/mails/mail-page.tsx'), 'MailPage'),
});
const held = createRoute({
  getParentRoute: () => root,
  path: '/mails/held',
  component: lazyRouteComponent(() => import('../pages/mails/held-page.tsx'), 'HeldPage'),
});
const certificates = createRoute({
  getParentRoute: () => root,
  path: '/certificates',
  validateSearch: (search: Record<string, unknown>) => ({
    search: text(search.search) || undefined,
    kind: text(search.kind) || undefined,
  }),
  component: lazyRouteComponent(
    () => import('../pages/certificates/certificates-page.tsx'),
    'CertificatesPage',
  ),
});
const timeStamps = createRoute({
  getParentRoute: () => root,
  path: '/certificates/time-stamps',
  component: lazyRouteComponent(() => import('../pages/certificates/time-stamps-page.tsx'), 'TimeStampsPage'),
});
const backup = createRoute({
  getParentRoute: () => root,
  path: '/system/backup',
  component: lazyRouteComponent(() => import('../pages/backup/backup-page.tsx'), 'BackupPage'),
});
const certificate = createRoute({
  getParentRoute: () => root,
  path: '/certificates/$technology/$fingerprint',
  component: lazyRouteComponent(
    () => import('../pages/certificates/certificate-page.tsx'),
    'CertificatePage',
  ),
});
const ending = createRoute({
  getParentRoute: () => root,
  path: '/certificates/ending',
  component: lazyRouteComponent(() => import('../pages/certificates/ending-page.tsx'), 'EndingPage'),
});
const importMany = createRoute({
  getParentRoute: () => root,
  path: '/certificates/import',
  component: lazyRouteComponent(() => import('../pages/certificates/import-many-page.tsx'), 'ImportManyPage'),
});
const conflicts = createRoute({
  getParentRoute: () => root,
  path: '/certificates/conflicts',
  component: lazyRouteComponent(() => import('../pages/certificates/conflicts-page.tsx'), 'ConflictsPage'),
});
const recovery = createRoute({
  getParentRoute: () => root,
  path: '/certificates/recovery',
  validateSearch: (search: Record<string, unknown>) => ({ address: text(search.address) || undefined }),
  component: lazyRouteComponent(() => import('../pages/certificates/recovery-page.tsx'), 'RecoveryPage'),
});
const approvals = createRoute({
  getParentRoute: () => root,
  path: '/approvals',
  component: lazyRouteComponent(() => import('../pages/approvals/approvals-page.tsx'), 'ApprovalsPage'),
});
const keyServers = createRoute({
  getParentRoute: () => root,
  path: '/certificates/servers',
  component: lazyRouteComponent(() => import('../pages/key-servers/key-servers-page.tsx'), 'KeyServersPage'),
});
const authorities = createRoute({
  getParentRoute: () => root,
  path: '/certificates/authorities',
  component: lazyRouteComponent(
    () => import('../pages/certificates/authorities-page.tsx'),
    'AuthoritiesPage',
  ),
});
const flowDoor = createRoute({
  getParentRoute: () => root,
  path: '/mail-flow/door',
  component: lazyRouteComponent(() => import('../pages/mail-flow/door-page.tsx'), 'DoorPage'),
});
const flowDevices = createRoute({
  getParentRoute: () => root,
  path: '/mail-flow/devices',
  component: lazyRouteComponent(() => import('../pages/mail-flow/devices-page.tsx'), 'DevicesPage'),
});
const flowDkim = createRoute({
  getParentRoute: () => root,
  path: '/mail-flow/dkim',
  component: lazyRouteComponent(() => import('../pages/mail-flow/dkim-page.tsx'), 'DkimPage'),
});
const flowTls = createRoute({
  getParentRoute: () => root,
  path: '/mail-flow/tls',
  component: lazyRouteComponent(() => import('../pages/mail-flow/tls-page.tsx'), 'TlsPage'),
});
const people = createRoute({
  getParentRoute: () => root,
  path: '/people',
  component: lazyRouteComponent(() => import('../pages/people/people-page.tsx'), 'PeoplePage'),
});
const rules = createRoute({
  getParentRoute: () => root,
  path: '/rules',
  component: lazyRouteComponent(() => import('../pages/rules/rules-page.tsx'), 'RulesPage'),
});
const pdf = createRoute({
  getParentRoute: () => root,
  path: '/pdf',
  component: lazyRouteComponent(() => import('../pages/pdf/pdf-page.tsx'), 'PdfPage'),
});
const webmail = createRoute({
  getParentRoute: () => root,
  path: '/webmail',
  component: lazyRouteComponent(() => import('../pages/webmail/webmail-page.tsx'), 'WebmailPage'),
});
const flowQueue = createRoute({
  getParentRoute: () => root,
  path: '/mail-flow/queue',
  component: lazyRouteComponent(() => import('../pages/mail-flow/queue-page.tsx'), 'QueuePage'),
});
const mailFlow = createRoute({
  getParentRoute: () => root,
  path: '/mail-flow',
  component: lazyRouteComponent(() => import('../pages/mail-flow/flow-pages.tsx'), 'FirstFlowPage'),
});
const systemSettings = createRoute({
  getParentRoute: () => root,
  path: '/system/settings',
  component: lazyRouteComponent(() => import('../pages/settings/settings-page.tsx'), 'SettingsPage'),
});
const systemSetup = createRoute({
  getParentRoute: () => root,
  path: '/system/setup',
  validateSearch: (search: Record<string, unknown>): SetupSearch => ({
    step: text(search.step) || undefined,
    from: text(search.from) || undefined,
    to: text(search.to) || undefined,
    since: typeof search.since === 'number' ? search.since : undefined,
  }),
  component: lazyRouteComponent(() => import('../pages/setup/setup-page.tsx'), 'SetupPage'),
});
const cloudServers = createRoute({
  getParentRoute: () => root,
  path: '/mail-flow/cloud',
  component: lazyRouteComponent(() => import('../pages/cloud/cloud-page.tsx'), 'CloudPage'),
});
const cloudServer = createRoute({
  getParentRoute: () => root,
  path: '/mail-flow/cloud/$name',
  component: lazyRouteComponent(() => import('../pages/cloud/cloud-server-page.tsx'), 'CloudServerPage'),
});
const log = createRoute({
  getParentRoute: () => root,
  path: '/log',
  validateSearch: given('search', 'actor', 'kind', 'from', 'to'),
  component: lazyRouteComponent(() => import('../pages/log/log-page.tsx'), 'LogPage'),
});
const logDifference = createRoute({
  getParentRoute: () => root,
  path: '/log/difference',
  validateSearch: given('from', 'to'),
  component: lazyRouteComponent(() => import('../pages/log/difference-page.tsx'), 'DifferencePage'),
});
const logHistory = createRoute({
  getParentRoute: () => root,
  path: '/log/history',
  validateSearch: given('of', 'id', 'organisation'),
  component: lazyRouteComponent(() => import('../pages/log/history-page.tsx'), 'HistoryPage'),
});
const tokens = createRoute({
  getParentRoute: () => root,
  path: '/operators/tokens',
  component: lazyRouteComponent(() => import('../pages/tokens/tokens-page.tsx'), 'TokensPage'),
});
const operators = createRoute({
  getParentRoute: () => root,
  path: '/operators',
  component: lazyRouteComponent(() => import('../pages/operators/operators-page.tsx'), 'OperatorsPage'),
});
const roles = createRoute({
  getParentRoute: () => root,
  path: '/operators/roles',
  component: lazyRouteComponent(() => import('../pages/operators/roles-page.tsx'), 'RolesPage'),
});
const organisations = createRoute({
  getParentRoute: () => root,
  path: '/operators/organisations',
  component: lazyRouteComponent(
    () => import('../pages/operators/organisations-page.tsx'),
    'OrganisationsPage',
  ),
});
const cluster = createRoute({
  getParentRoute: () => root,
  path: '/cluster',
  component: lazyRouteComponent(() => import('../pages/cluster/cluster-page.tsx'), 'ClusterPage'),
});
const system = createRoute({
  getParentRoute: () => root,
  path: '/system',
  component: FirstSystemPage,
});
const alarms = createRoute({
  getParentRoute: () => root,
  path: '/system/alarms',
  component: lazyRouteComponent(() => import('../pages/alarms/alarms-page.tsx'), 'AlarmsPage'),
});
const mailbox = createRoute({
  getParentRoute: () => root,
  path: '/mailbox',
  component: lazyRouteComponent(() => import('../pages/mailbox/mailbox-page.tsx'), 'MailboxPage'),
});

const password = createRoute({
  getParentRoute: () => root,
  path: '/password',
  component: lazyRouteComponent(() => import('../session/account-page.tsx'), 'AccountPage'),
});
const signIn = createRoute({
  getParentRoute: () => root,
  path: '/operators/sign-in',
  component: lazyRouteComponent(
    () => import('../pages/sign-in/sign-in-settings-page.tsx'),
    'SignInSettingsPage',
  ),
});

export const router = createRouter({
  routeTree: root.addChildren([
    overview,
    mails,
    held,
    mail,
    certificates,
    certificate,
    approvals,
    keyServers,
    authorities,
    recovery,
    conflicts,
    importMany,
    ending,
    timeStamps,
    backup,
    flowTls,
    flowDoor,
    flowDevices,
    flowDkim,
    ...machineRoutes(root),
    alarms,
    people,
    rules,
    pdf,
    webmail,
    mailFlow,
    flowQueue,
    systemSettings,
    systemSetup,
    cloudServers,
    cloudServer,
    log,
    logDifference,
    logHistory,
    tokens,
    operators,
    roles,
    organisations,
    cluster,
    system,
    mailbox,
    signIn,
    password,
  ]),
  defaultPreload: 'intent',
  defaultErrorComponent: Unexpected,
  scrollRestoration: true,
});

declare module '@tanstack/react-router' {
  interface Register {
    router: typeof router;
  }
}
