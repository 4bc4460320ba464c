/** Reads the machine's current network settings, which needs no privileges. `root` is `/` except in tests. */
import { execFile } from 'node:child_process';
import { existsSync, globSync } from 'node:fs';
import { hostname, networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { HELPER_FOLDER, readManagedAddresses } from '#node/host/address/keepalived-process.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { isSameHost } from '#node/platform/service-address/local-addresses.ts';
import type { LinkSettings } from './network-change.ts';

const PROGRAM_TIMEOUT_MS = 30_000; // A system service restarts within seconds.

export interface LinkState extends LinkSettings {
  readonly mac: string;
  readonly isUp: boolean;
  /** Addresses and routes from DHCP or router advertisements. */
  readonly given: readonly string[];
  /**
   * Why it cannot be changed. `unmanaged`: systemd-networkd does not manage it. `special`: it has settings besides
   * addresses and routes.
   */
  readonly fixedBy: 'unmanaged' | 'special' | null;
}

export interface NetworkState {
  readonly hostname: string;
  readonly interfaces: readonly LinkState[];
  readonly dns: { readonly servers: readonly string[]; readonly search: readonly string[] };
  /** If empty, the system default or DHCP applies. */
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

/** Runs the program by its absolute path, without a shell. Rejects if it fails. */
export async function runProgram(
  root: string,
  name: 'ip' | 'systemctl' | 'hostname',
  ...args: string[]
): Promise<string> {
  return (await promisify(execFile)(join(root, 'bin', name), args, { timeout: PROGRAM_TIMEOUT_MS })).stdout;
}

/** Settings that would be lost if the interface's file were replaced. */
const SPECIAL_SETTINGS =
  /^\s*(?:VLAN|MACVLAN|IPVLAN|VXLAN|Tunnel|Bond|Bridge|VRF|MTUBytes|Table|Metric|GatewayOnLink)\s*=|^\[RoutingPolicyRule\]/m;

/** The file from which systemd-networkd configured the interface, or null if it does not manage it. */
export function findNetworkFile(root: string, index: number): string | null {
  const state = readTextIfExists(join(root, 'run/systemd/netif/links', String(index))) ?? '';
  return /^ADMIN_STATE=unmanaged$/m.test(state) ? null : (/^NETWORK_FILE=(.+)$/m.exec(state)?.[1] ?? null);
}

const isStatic = ({ protocol = 'boot' }: IpRoute): boolean => protocol === 'static' || protocol === 'boot';

/** `ip` prints a route to a single host without its prefix length. */
function toRange(destination: string): string {
  if (destination === 'default' || destination.includes('/')) return destination;
  return `${destination}/${destination.includes(':') ? 128 : 32}`;
}

function toLinkState(root: string, link: IpLink, allRoutes: readonly IpRoute[]): LinkState {
  // A virtual address must not end up in the interface's static settings.
  const virtual = readManagedAddresses(join(root, HELPER_FOLDER));
  const addresses = link.addr_info.filter(
    ({ scope, local }) => scope === 'global' && !virtual.some(({ cidr }) => isSameHost(cidr, local)),
  );
  const listCidrs = (kind: 'static' | 'dynamic'): string[] =>
    addresses
      .filter(({ dynamic }) => (dynamic ? 'dynamic' : 'static') === kind)
      .map(({ local, prefixlen }) => `${local}/${prefixlen}`);
  const linkRoutes = allRoutes.filter(({ dev }) => dev === link.ifname);
  const file = findNetworkFile(root, link.ifindex);
  const text = file === null ? '' : readOrEmpty(join(root, file));
  const isUnmanaged = file === null && addresses.length > 0;
  const hasSpecialSettings =
    link.master !== undefined ||
    SPECIAL_SETTINGS.test(text) ||
    linkRoutes.some((route) => isStatic(route) && !route.gateway);
  let fixedBy: LinkState['fixedBy'] = null;
  if (hasSpecialSettings) fixedBy = 'special';
  else if (isUnmanaged) fixedBy = 'unmanaged';
  return {
    name: link.ifname,
    mac: link.address ?? '',
    isUp: link.flags.includes('LOWER_UP'),
    dhcp:
      /^\s*DHCP\s*=\s*(?:yes|true|ipv4)/m.test(text) ||
      addresses.some(({ family, dynamic }) => family === 'inet' && dynamic),
    addresses: listCidrs('static'),
    routes: linkRoutes.flatMap((route) =>
      isStatic(route) && route.gateway ? [{ to: toRange(route.dst), via: route.gateway }] : [],
    ),
    given: [
      ...listCidrs('dynamic'),
      ...linkRoutes.flatMap((route) =>
        !isStatic(route) && route.gateway ? [`${route.dst} via ${route.gateway}`] : [],
      ),
    ],
    fixedBy,
  };
}

/** Returns an empty string if the file is missing or readable only by root. */
function readOrEmpty(path: string): string {
  try {
    return readTextIfExists(path) ?? '';
  } catch {
    return '';
  }
}

export const readIpLinks = async (root: string): Promise<IpLink[]> =>
  JSON.parse(await runProgram(root, 'ip', '-json', 'address')) as IpLink[];

/** Without the `ip` program, only the addresses are known, and nothing can be changed. */
function readInterfacesWithoutIp(): LinkState[] {
  return Object.entries(networkInterfaces()).flatMap(([name, entries = []]): LinkState[] => {
    const cidrs = entries.flatMap(({ cidr, internal }) => (internal || cidr === null ? [] : [cidr]));
    if (cidrs.length === 0) return [];
    const mac = entries[0]?.mac ?? '';
    return [
      { isUp: true, dhcp: false, addresses: [], routes: [], fixedBy: 'unmanaged', name, mac, given: cidrs },
    ];
  });
}

async function readInterfaces(root: string): Promise<LinkState[]> {
  if (!existsSync(join(root, 'bin/ip'))) return readInterfacesWithoutIp();
  const readRoutes = async (family: string): Promise<IpRoute[]> =>
    JSON.parse((await runProgram(root, 'ip', '-json', family, 'route')) || '[]') as IpRoute[];
  const [links, ...routes] = await Promise.all([readIpLinks(root), readRoutes('-4'), readRoutes('-6')]);
  return links
    .filter(({ flags }) => !flags.includes('LOOPBACK'))
    .map((link) => toLinkState(root, link, routes.flat()));
}

const parseDirective = (text: string, key: RegExp): string[][] =>
  [...text.matchAll(key)].map(([, args = '']) =>
    args.split(/\s+/).filter((word) => word !== '' && word !== '.'),
  );

export async function readNetwork(root: string): Promise<NetworkState> {
  // The first file lists the real servers, whereas /etc/resolv.conf lists the stub (systemd-resolved(8)).
  const resolver =
    readOrEmpty(join(root, 'run/systemd/resolve/resolv.conf')) || readOrEmpty(join(root, 'etc/resolv.conf'));
  const timeFiles = [
    'etc/systemd/timesyncd.conf',
    ...globSync('etc/systemd/timesyncd.conf.d/*.conf', { cwd: root }).sort(),
  ];
  const timeLines = parseDirective(
    timeFiles.map((file) => readOrEmpty(join(root, file))).join('\n'),
    /^NTP=(.*)$/gm,
  );
  return {
    hostname: hostname(),
    interfaces: await readInterfaces(root),
    dns: {
      servers: parseDirective(resolver, /^nameserver[ \t](.*)$/gm).flat(),
      search: parseDirective(resolver, /^search[ \t](.*)$/gm).at(-1) ?? [],
    },
    // An empty assignment resets the list.
    timeServers: timeLines.slice(timeLines.findLastIndex((args) => args.length === 0) + 1).flat(),
  };
}
