/**
 * Finds entries in `sealgate.yaml` that pass the schema but cannot have any effect. The gateway reports them and starts
 * anyway, so that a file that once worked cannot block an upgrade.
 */
import { splitAddressInput } from '#domain/formats/address/address-input.ts';
import { isProxyRange, isRange, parseNextHop, parseRouteDomain } from './address-syntax.ts';
import { dataLayout } from './layout.ts';
import { hasStoredPassword, withStoredPasswords } from './route-passwords.ts';
import type { IgnoredSetting, SettingFinding, Settings } from './settings.ts';
import { mayExist, storedProxyPasswordFile } from './stored-secrets.ts';

type Route = Settings['send']['routes'][number];
type Path = readonly (string | number)[];
type Report = (path: Path, problem: string, missingPassword?: SettingFinding['missingPassword']) => void;

const DOMAIN_SYNTAX_HINT =
  'write example.org, .example.org for its subdomains, an address, or "*" for all others';
const INVALID_RANGE_MESSAGE = 'is not an IP address or a range such as 192.0.2.0/24';

/** `rawValueAt` returns the file's raw value at a path. `data` is the absolute path of the data folder. */
export function withoutIgnored(
  settings: Settings,
  rawValueAt: (path: Path) => unknown,
  data: string,
  report: Report,
): Settings {
  const { send, web, portal, publish, webmail, fetch } = settings;
  const keepValid = (path: Path, list: readonly string[], isValid: (text: string) => boolean): string[] =>
    list.filter((text) => {
      if (isValid(text)) return true;
      const items = rawValueAt(path);
      const index = Array.isArray(items) ? items.findIndex((item) => String(item).includes(text)) : -1;
      report(index < 0 ? path : [...path, index], `'${text}' ${INVALID_RANGE_MESSAGE}`);
      return false;
    });
  if (lacksProxyPassword(data, fetch)) report(['fetch', 'proxy', 'user'], NO_PROXY_PASSWORD, 'proxy');
  return {
    ...settings,
    send: { ...send, routes: normaliseRoutes(settings, rawValueAt, data, report) },
    web: { ...web, trustedProxies: keepValid(['web', 'trustedProxies'], web.trustedProxies, isProxyRange) },
    portal: portal && {
      ...withCompleteTlsFiles(portal, report),
      trustedProxies: keepValid(['portal', 'trustedProxies'], portal.trustedProxies, isProxyRange),
    },
    publish: publish && {
      ...publish,
      trustedProxies: keepValid(['publish', 'trustedProxies'], publish.trustedProxies, isProxyRange),
    },
    webmail: webmail && {
      ...webmail,
      trustedProxies: keepValid(['webmail', 'trustedProxies'], webmail.trustedProxies, isProxyRange),
    },
    fetch: { ...fetch, allowPrivate: keepValid(['fetch', 'allowPrivate'], fetch.allowPrivate, isRange) },
  };
}

function normaliseRoutes(
  { send, shared }: Settings,
  rawValueAt: (path: Path) => unknown,
  data: string,
  report: Report,
): Route[] {
  return send.routes.flatMap((route, i) => {
    const path = ['send', 'routes', i];
    const hasPort = rawValueAt([...path, 'port']) !== undefined;
    const needsPassword = route.user !== undefined && !route.passwordFile;
    if (shared?.includes('send.routes') && needsPassword && !hasStoredPassword(data, route))
      report([...path, 'user'], missingPasswordMessage(route), 'route');
    if (route.name !== undefined && send.routes.findIndex(({ name }) => name === route.name) < i)
      report([...path, 'name'], `an earlier route is also named '${route.name}'`);
    return expandRoute(
      withValidFallbackHosts(withParsedHost(route, hasPort, path, report), path, report),
      path,
      report,
    );
  });
}

const NO_PROXY_PASSWORD = 'this gateway has no password for the proxy, so requests fail: add passwordFile';

function lacksProxyPassword(data: string, { proxy }: Settings['fetch']): boolean {
  if (proxy?.user === undefined || proxy.passwordFile !== undefined) return false;
  return !mayExist(storedProxyPasswordFile(dataLayout(data), proxy));
}

/** The ignored entries as of now. A password takes effect without a restart. */
export function listIgnoredSettings(settings: Settings): readonly IgnoredSetting[] {
  const { data, fetch, ignored = [] } = settings;
  const isCurrent = ({ missingPassword }: SettingFinding): boolean =>
    missingPassword === 'proxy' ? lacksProxyPassword(data, fetch) : missingPassword !== 'route';
  const current = ignored.filter(isCurrent).map(({ place, problem }) => ({ place, problem }));
  return [...current, ...listMissingRoutePasswords(settings)];
}

const listMissingRoutePasswords = (settings: Settings): IgnoredSetting[] =>
  withStoredPasswords(settings)
    .filter(({ user, passwordFile = '' }) => user !== undefined && !mayExist(passwordFile))
    .map((route) => ({
      place: `send.routes (${route.name ?? route.domain})`,
      problem: missingPasswordMessage(route),
    }));

const missingPasswordMessage = ({ user, host, port, oauth }: Route): string =>
  `this gateway has no password for the route (${oauth ? 'the OAuth secret for ' : ''}${user} at ${host}:${port}), so its mail stays in the queue: enter it in the admin UI, or with sealgate routes set-password`;

/** `domain: a.example, b.example` expands to two routes. */
function expandRoute(route: Route, path: Path, report: Report): Route[] {
  if (route.name !== undefined) return [route];
  const domains = splitAddressInput(route.domain);
  if (domains.length === 0) report([...path, 'domain'], `names no domain: ${DOMAIN_SYNTAX_HINT}`);
  return domains.flatMap((text) => {
    const domain = parseRouteDomain(text);
    if (domain === null) report([...path, 'domain'], `'${text}' can never match: ${DOMAIN_SYNTAX_HINT}`);
    return [{ ...route, domain: domain ?? text }];
  });
}

/** A route with an invalid host is kept. Without it, mail would take another route, possibly unencrypted. */
function withParsedHost(route: Route, hasPort: boolean, path: Path, report: Report): Route {
  const parsed = parseNextHop(route.host);
  if (parsed !== null && (parsed.port === null || parsed.port === route.port || !hasPort))
    return { ...route, host: parsed.host, port: parsed.port ?? route.port };
  const problem =
    parsed === null ? 'is not a host name or address' : `has a different port from \`port\`, ${route.port}`;
  report([...path, 'host'], `'${route.host}' ${problem}: mail for this route stays in the queue`);
  return route;
}

/** Drops invalid fallback hosts, since the others still work. */
function withValidFallbackHosts(route: Route, path: Path, report: Report): Route {
  if (route.otherHosts === undefined) return route;
  const otherHosts = route.otherHosts.filter((host, i) => {
    if (parseNextHop(host) !== null) return true;
    report([...path, 'otherHosts', i], `'${host}' is not a host name or address`);
    return false;
  });
  return { ...route, otherHosts };
}

function withCompleteTlsFiles(
  portal: NonNullable<Settings['portal']>,
  report: Report,
): NonNullable<Settings['portal']> {
  const { tlsCertificate, tlsKey, ...portalWithoutTls } = portal;
  if ((tlsCertificate === undefined) === (tlsKey === undefined)) return portal;
  const [configured, missing] =
    tlsKey === undefined ? ['tlsCertificate', 'tlsKey'] : ['tlsKey', 'tlsCertificate'];
  report(['portal', configured], `needs ${missing} as well: the portal is using plain HTTP`);
  return portalWithoutTls;
}
