/** A machine's network as it is now, which anybody on it may read. `root`: where its files lie; `/` but in tests. */
import { execFile } from 'node:child_process';
import { existsSync, globSync } from 'node:fs';
import { hostname, networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import type { LinkSettings } from './network-change.ts';

const PROGRAM_MS = 30_000; // A service of the system restarts within seconds.

export interface LinkState extends LinkSettings {
  readonly mac: string;
  readonly isUp: boolean;
  /** Addresses and routes that DHCP or routers have given. */
  readonly given: readonly string[];
  /** `unmanaged`: another program than systemd-networkd has set it up. `special`: it has more than addresses and routes. */
  readonly fixedBy: 'unmanaged' | 'special' | null;
}

export interface NetworkState {
  readonly hostname: string;
  readonly interfaces: readonly LinkState[];
  readonly dns: { readonly servers: readonly string[]; readonly search: readonly string[] };
  /** Empty: those of the system or of DHCP. */
  readonly timeServers: readonly string[];
}

interface IpLink {
  readonly ifindex: number;
  readonly ifname: string;
  readonly flags: readonly string[];
  readonly address?: string;
  readonly master?: string;
  readonly addr_info: readonly {
    family: string;
    local: string;
    prefixlen: number;
    scope: string;
    dynamic?: boolean;
  }[];
}

interface IpRoute {
  readonly dst: string;
  readonly gateway?: string;
  readonly dev?: string;
  readonly protocol?: string;
}

/** Never by the search path or a shell. Rejects when it fails. */
export async function runProgram(
  root: string,
  name: 'ip' | 'systemctl' | 'hostname',
  ...words: string[]
): Promise<string> {
  return (await promisify(execFile)(join(root, 'bin', name), words, { timeout: PROGRAM_MS })).stdout;
}

/** What a new file for the interface would take away. */
const SPECIAL =
  /^\s*(?:VLAN|MACVLAN|IPVLAN|VXLAN|Tunnel|Bond|Bridge|VRF|MTUBytes|Table|Metric|GatewayOnLink)\s*=|^\[RoutingPolicyRule\]/m;

/** The file by which systemd-networkd has set it up; null: it has not. */
export function networkFileOf(root: string, index: number): string | null {
  const state = readTextIfExists(join(root, 'run/systemd/netif/links', String(index))) ?? '';
  return /^ADMIN_STATE=unmanaged$/m.test(state) ? null : (/^NETWORK_FILE=(.+)$/m.exec(state)?.[1] ?? null);
}

function linkOf(root: string, link: IpLink, allRoutes: readonly IpRoute[]): LinkState {
  const addresses = link.addr_info.filter(({ scope }) => scope === 'global');
  const written = (isGiven: boolean): string[] =>
    addresses
      .filter(({ dynamic = false }) => dynamic === isGiven)
      .map(({ local, prefixlen }) => `${local}/${prefixlen}`);
  const own = allRoutes.filter(({ dev }) => dev === link.ifname);
  const isSet = ({ protocol = 'boot' }: IpRoute): boolean => protocol === 'static' || protocol === 'boot';
  const rangeOf = (dst: string): string =>
    dst === 'default' || dst.includes('/') ? dst : `${dst}/${dst.includes(':') ? 128 : 32}`;
  const file = networkFileOf(root, link.ifindex);
  const text = file === null ? '' : readable(join(root, file));
  const isSpecial =
    link.master !== undefined || SPECIAL.test(text) || own.some((one) => isSet(one) && !one.gateway);
  return {
    name: link.ifname,
    mac: link.address ?? '',
    isUp: link.flags.includes('LOWER_UP'),
    dhcp:
      /^\s*DHCP\s*=\s*(?:yes|true|ipv4)/m.test(text) ||
      addresses.some(({ family, dynamic }) => family === 'inet' && dynamic),
    addresses: written(false),
    routes: own.flatMap((one) =>
      isSet(one) && one.gateway ? [{ to: rangeOf(one.dst), via: one.gateway }] : [],
    ),
    given: [
      ...written(true),
      ...own.flatMap((one) => (!isSet(one) && one.gateway ? [`${one.dst} via ${one.gateway}`] : [])),
    ],
    fixedBy: isSpecial ? 'special' : file === null && addresses.length > 0 ? 'unmanaged' : null,
  };
}

/** Empty also where it is root's alone. */
function readable(path: string): string {
  try {
    return readTextIfExists(path) ?? '';
  } catch {
    return '';
  }
}

export const ipLinks = async (root: string): Promise<IpLink[]> =>
  JSON.parse(await runProgram(root, 'ip', '-json', 'address')) as IpLink[];

async function interfacesOf(root: string): Promise<LinkState[]> {
  if (!existsSync(join(root, 'bin/ip')))
    return Object.entries(networkInterfaces()).flatMap(([name, all = []]) => {
      const given = all.flatMap(({ cidr, internal }) => (internal || cidr === null ? [] : [cidr]));
      const rest = { isUp: true, dhcp: false, addresses: [], routes: [], fixedBy: 'unmanaged' } as const;
      return given.length === 0
        ? []
        : [{ ...rest, name, mac: all[0]?.mac ?? '', given, addresses: [], routes: [] }];
    });
  const routesOf = async (family: string): Promise<IpRoute[]> =>
    JSON.parse((await runProgram(root, 'ip', '-json', family, 'route')) || '[]') as IpRoute[];
  const [links, ...routes] = await Promise.all([ipLinks(root), routesOf('-4'), routesOf('-6')]);
  return links
    .filter(({ flags }) => !flags.includes('LOOPBACK'))
    .map((link) => linkOf(root, link, routes.flat()));
}

const wordsBehind = (text: string, key: RegExp): string[][] =>
  [...text.matchAll(key)].map(([, words = '']) =>
    words.split(/\s+/).filter((word) => word !== '' && word !== '.'),
  );

export async function readNetwork(root: string): Promise<NetworkState> {
  // systemd-resolved(8): this one names the real servers, /etc/resolv.conf its own stub.
  const resolver =
    readable(join(root, 'run/systemd/resolve/resolv.conf')) || readable(join(root, 'etc/resolv.conf'));
  const timeFiles = [
    'etc/systemd/timesyncd.conf',
    ...globSync('etc/systemd/timesyncd.conf.d/*.conf', { cwd: root }).sort(),
  ];
  const timeLines = wordsBehind(
    timeFiles.map((file) => readable(join(root, file))).join('\n'),
    /^NTP=(.*)$/gm,
  );
  return {
    hostname: hostname(),
    interfaces: await interfacesOf(root),
    dns: {
      servers: wordsBehind(resolver, /^nameserver[ \t](.*)$/gm).flat(),
      search: wordsBehind(resolver, /^search[ \t](.*)$/gm).at(-1) ?? [],
    },
    // An empty line forgets those before it.
    timeServers: timeLines.slice(timeLines.findLastIndex((words) => words.length === 0) + 1).flat(),
  };
}
