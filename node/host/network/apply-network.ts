/** Applies and reverts network changes. The rollback plan is computed before anything is touched. */
import { chmodSync, lstatSync, mkdirSync, readlinkSync, rmSync } from 'node:fs';
import { BlockList, isIP, SocketAddress } from 'node:net';
import { hostname } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { syncFolder } from '#node/platform/files/atomic/sync-folder.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import type { LinkSettings, NetworkChange } from './network-change.ts';
import { linkFile, RESOLV_CONF, renderNetworkFiles } from './network-files.ts';
import { findNetworkFile, type LinkState, readIpLinks, readNetwork, runProgram } from './read-network.ts';

const POLL_MS = 200;
const POLLS_MAX = 150; // systemd-networkd assigns an address within a second, or up to 30 seconds on a very busy machine.

/** The desired state of the machine. */
export interface NetworkPlan {
  /** File contents by path, relative to the root; null removes the file. */
  readonly files: Readonly<Record<string, string | null>>;
  readonly hostname: string | null;
  readonly services: readonly string[];
  /** Interfaces to flush first, because systemd-networkd keeps the addresses and routes it finds at start-up. */
  readonly links: readonly string[];
}

/** Its message is passed to the caller unchanged. */
export class NetworkRefusal extends Error {
  readonly code = 'refused';
}

const ipFamily = (address: string): 'ipv4' | 'ipv6' => (isIP(address) === 4 ? 'ipv4' : 'ipv6');

function validateLink(
  { name, dhcp, addresses, routes }: LinkSettings,
  interfaces: readonly LinkState[],
): void {
  const linkState = interfaces.find((link) => link.name === name);
  if (!linkState) throw new NetworkRefusal(`This machine has no interface ${name}.`);
  if (linkState.fixedBy === 'unmanaged')
    throw new NetworkRefusal(
      `${name} is not managed by systemd-networkd, so a change could not be undone. Migrate it first.`,
    );
  if (linkState.fixedBy === 'special')
    throw new NetworkRefusal(
      `${name} has settings that would be lost (a VLAN, a bond, special routes). Change it on the machine.`,
    );
  const onLink = new BlockList();
  onLink.addSubnet('fe80::', 10, 'ipv6');
  for (const [host = '', bits] of addresses.map((address) => address.split('/')))
    onLink.addSubnet(host, Number(bits), ipFamily(host));
  const unreachable = routes.find(({ via }) => !onLink.check(via, ipFamily(via)));
  if (unreachable && !dhcp)
    throw new NetworkRefusal(`The router ${unreachable.via} is not on any network of ${name}.`);
}

/** The target of /etc/resolv.conf, or null if it is not a symbolic link. */
function readResolverLink(root: string): string | null {
  const path = join(root, RESOLV_CONF);
  return lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() ? readlinkSync(path) : null;
}

async function requireRunning(root: string, services: readonly string[]): Promise<void> {
  for (const service of services)
    await runProgram(root, 'systemctl', 'is-active', service).catch(() => {
      throw new NetworkRefusal(`This change needs ${service}, which does not run on this machine.`);
    });
}

/**
 * Returns the plan and its rollback, without side effects. Rejects with NetworkRefusal if
 * the change would not persist or could not be undone.
 */
export async function planChange(
  root: string,
  change: NetworkChange,
): Promise<{ plan: NetworkPlan; rollback: NetworkPlan }> {
  const { interfaces } = await readNetwork(root);
  const links = change.interfaces ?? [];
  for (const link of links) validateLink(link, interfaces);
  if (new Set(links.map(({ name }) => name)).size < links.length)
    throw new NetworkRefusal('An interface is named twice.');
  const resolver = readResolverLink(root);
  const usesResolved = resolver?.includes('systemd/resolve') ?? false;
  if (change.dns && resolver !== null && !usesResolved)
    throw new NetworkRefusal(
      `Another program writes /etc/resolv.conf (${resolver}). Change the DNS servers there.`,
    );
  const services = [
    ...(change.interfaces ? ['systemd-networkd'] : []),
    ...(change.dns && usesResolved ? ['systemd-resolved'] : []),
    ...(change.timeServers ? ['systemd-timesyncd'] : []),
  ];
  await requireRunning(root, services);
  const readCurrent = (path: string): string | null => readTextIfExists(join(root, path));
  const linkFileTexts = (await readIpLinks(root)).map(({ ifname, ifindex }): [string, string] => {
    const file = findNetworkFile(root, ifindex);
    return [ifname, (file && readCurrent(file)) ?? ''];
  });
  const files = renderNetworkFiles(change, {
    hosts: readCurrent('etc/hosts') ?? '',
    usesResolved,
    links: new Map(linkFileTexts),
  });
  const names = links.map(({ name }) => name);
  return {
    plan: { files, hostname: change.hostname ?? null, services, links: names },
    rollback: {
      files: Object.fromEntries(Object.keys(files).map((path) => [path, readCurrent(path)])),
      hostname: change.hostname ? hostname() : null,
      services,
      links: names,
    },
  };
}

/** Idempotent. Writes the files first, so that a reboot picks them up even if a later step fails. */
export async function applyPlan(root: string, plan: NetworkPlan): Promise<void> {
  for (const [name, text] of Object.entries(plan.files)) {
    const path = join(root, name);
    // The services that read these files run as their own users.
    if (mkdirSync(dirname(path), { recursive: true })) chmodSync(dirname(path), 0o755);
    if (text === null) rmSync(path, { force: true });
    else {
      writeDurable(path, text, 0o644);
      chmodSync(path, 0o644);
    }
    syncFolder(dirname(path));
  }
  if (plan.hostname !== null) await runProgram(root, 'hostname', plan.hostname);
  try {
    if (plan.links.length > 0) await clearLinks(root, plan.links);
  } finally {
    for (const service of plan.services) await runProgram(root, 'systemctl', 'restart', service);
  }
}

/** Flushing the addresses also removes the IPv4 routes. */
async function clearLinks(root: string, names: readonly string[]): Promise<void> {
  await runProgram(root, 'systemctl', 'stop', 'systemd-networkd');
  for (const { ifname } of (await readIpLinks(root)).filter((link) => names.includes(link.ifname))) {
    await runProgram(root, 'ip', '-6', 'route', 'flush', 'dev', ifname, 'protocol', 'static');
    await runProgram(root, 'ip', 'address', 'flush', 'dev', ifname, 'scope', 'global');
  }
}

function canonicalCidr(range: string): string {
  const [address = '', bits] = range.split('/');
  return `${new SocketAddress({ address, family: ipFamily(address) }).address}/${bits}`;
}

/** Resolves once the interfaces have exactly their new static addresses. A confirmation proves nothing before that. */
export async function waitUntilApplied(root: string, { interfaces = [] }: NetworkChange): Promise<void> {
  const toComparable = (addresses: readonly string[]): string =>
    [...new Set(addresses.map(canonicalCidr))].sort().join();
  for (let polls = 1; ; polls += 1) {
    const [state, links] = await Promise.all([readNetwork(root), readIpLinks(root)]);
    const pending = interfaces.find(({ name, addresses }) => {
      const index = links.find(({ ifname }) => ifname === name)?.ifindex ?? 0;
      const currentAddresses = state.interfaces.find((link) => link.name === name)?.addresses ?? [];
      return (
        findNetworkFile(root, index) !== `/${linkFile(name)}` ||
        toComparable(currentAddresses) !== toComparable(addresses)
      );
    });
    if (!pending) return;
    if (polls === POLLS_MAX)
      throw new Error(`${pending.name} did not get its addresses; see journalctl -u systemd-networkd`);
    await sleep(POLL_MS);
  }
}
