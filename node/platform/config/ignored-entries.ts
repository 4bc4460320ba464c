/**
 * Finds entries in `sealgate.yaml` that pass the schema but cannot have any effect. The gateway reports them and starts
 * anyway, so that a file that once worked cannot block an upgrade.
 */
import { writtenAddresses } from '#domain/formats/address/written-addresses.ts';
import type { Settings } from './settings.ts';
import { isProxyRange, isRange, parseNextHop, routeDomain } from './written-settings.ts';

type Route = Settings['send']['routes'][number];
type Path = readonly (string | number)[];
type Report = (path: Path, problem: string) => void;

const FORMS = 'write example.org, .example.org for its subdomains, an address, or "*" for all others';
const RANGE = 'is not an IP address or a range such as 192.0.2.0/24';

/** `written` returns the file's raw value at a path. */
export function withoutIgnored(
  settings: Settings,
  written: (path: Path) => unknown,
  report: Report,
): Settings {
  const { send, web, portal, publish, fetch } = settings;
  const usable = (path: Path, list: readonly string[], isValid: (text: string) => boolean): string[] =>
    list.filter((text) => {
      if (isValid(text)) return true;
      const items = written(path);
      const at = Array.isArray(items) ? items.findIndex((item) => String(item).includes(text)) : -1;
      report(at < 0 ? path : [...path, at], `'${text}' ${RANGE}`);
      return false;
    });
  return {
    ...settings,
    send: {
      ...send,
      routes: send.routes.flatMap((row, i) => {
        const path = ['send', 'routes', i];
        const hasPort = written([...path, 'port']) !== undefined;
        return rowsOf(withOthers(withHost(row, hasPort, path, report), path, report), path, report);
      }),
    },
    web: { ...web, trustedProxies: usable(['web', 'trustedProxies'], web.trustedProxies, isProxyRange) },
    portal: portal && {
      ...withBothFiles(portal, report),
      trustedProxies: usable(['portal', 'trustedProxies'], portal.trustedProxies, isProxyRange),
    },
    publish: publish && {
      ...publish,
      trustedProxies: usable(['publish', 'trustedProxies'], publish.trustedProxies, isProxyRange),
    },
    fetch: { ...fetch, allowPrivate: usable(['fetch', 'allowPrivate'], fetch.allowPrivate, isRange) },
  };
}

/** `domain: a.example, b.example` expands to two routes. */
function rowsOf(row: Route, path: Path, report: Report): Route[] {
  const domains = writtenAddresses(row.domain);
  if (domains.length === 0) report([...path, 'domain'], `names no domain: ${FORMS}`);
  return domains.flatMap((text) => {
    const domain = routeDomain(text);
    if (domain === null) report([...path, 'domain'], `'${text}' can never match: ${FORMS}`);
    return [{ ...row, domain: domain ?? text }];
  });
}

/** A route with an invalid host is kept. Without it, mail would take another route, possibly unencrypted. */
function withHost(row: Route, hasPort: boolean, path: Path, report: Report): Route {
  const read = parseNextHop(row.host);
  if (read !== null && (read.port === null || read.port === row.port || !hasPort))
    return { ...row, host: read.host, port: read.port ?? row.port };
  const problem =
    read === null ? 'is not a host name or address' : `has a different port from \`port\`, ${row.port}`;
  report([...path, 'host'], `'${row.host}' ${problem}: mail for this route stays in the queue`);
  return row;
}

/** Drops invalid fallback hosts, since the others still work. */
function withOthers(row: Route, path: Path, report: Report): Route {
  if (row.otherHosts === undefined) return row;
  const otherHosts = row.otherHosts.filter((host, i) => {
    if (parseNextHop(host) !== null) return true;
    report([...path, 'otherHosts', i], `'${host}' is not a host name or address`);
    return false;
  });
  return { ...row, otherHosts };
}

function withBothFiles(
  portal: NonNullable<Settings['portal']>,
  report: Report,
): NonNullable<Settings['portal']> {
  const { tlsCertificate, tlsKey, ...plain } = portal;
  if ((tlsCertificate === undefined) === (tlsKey === undefined)) return portal;
  const [there, missing] = tlsKey === undefined ? ['tlsCertificate', 'tlsKey'] : ['tlsKey', 'tlsCertificate'];
  report(['portal', there], `needs ${missing} as well: the portal is using plain HTTP`);
  return plain;
}
