/**
 * The part of `cluster init --address` that prepares a gateway for a service address. The name from the setup wizard is in
 * links and certificates, so it becomes the service name, and the gateway takes its machine's name.
 */
import { isIPv4 } from 'node:net';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Api } from '#node/admin/client/api.ts';
import { readClusterFile } from '#node/cluster/membership/cluster-file.ts';
import type { PathFinding } from '#node/cluster/membership/join/check-path.ts';
import {
  deriveClusterAddresses,
  findMachineName,
  hasClusterAddress,
  resolveHost,
} from '#node/cluster/membership/machine-settings.ts';
import { findHolder } from '#node/host/network/find-holder.ts';
import { isLoopback } from '#node/platform/config/address-syntax.ts';
import type { EntryChange } from '#node/platform/config/apply-yaml-changes.ts';
import {
  draftSettings,
  restorePreviousSettings,
  type SettingsDraft,
  writeSettings,
} from '#node/platform/config/edit-settings.ts';
import { isVirtualAddress } from '#node/platform/config/service-settings.ts';
import { EXAMPLE_HOSTNAME } from '#node/platform/config/setting-defaults.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { SettingsError } from '#node/platform/config/settings-error.ts';
import {
  filterAssignedAddresses,
  isInSubnet,
  isSameHost,
  localAddresses,
  stripCidrPrefix,
} from '#node/platform/service-address/local-addresses.ts';
import { addressesServedBy, serviceListeners } from '#node/platform/service-address/service-listeners.ts';
import type { CommandContext } from '../core/command.ts';
import { failOn } from '../core/errors.ts';
import { render } from '../core/output.ts';
import { blocking, checkMachine } from './cluster-preflight.ts';
import { reloadSettings } from './config-reload.ts';

export interface AddressRequest {
  /** With or without a prefix length. */
  readonly address: string;
  readonly name: string | undefined;
  readonly hostname: string | undefined;
}

export interface AddressPlan {
  readonly name: string;
  readonly draft: SettingsDraft;
  readonly findings: readonly PathFinding[];
}

/** Returns the service address with its prefix length, and this machine's own address in that subnet. */
export function placeInSubnet(
  address: string,
  subnets: readonly string[],
): { cidr: string; ownAddress: string } {
  const own = subnets.find((cidr) => isInSubnet(address, cidr) && !isSameHost(cidr, address));
  if (own === undefined)
    throw new CommandFailed(
      `${address} is not an unused address in a subnet of this machine, which has ${subnets.join(', ') || 'none'}.`,
    );
  const cidr = address.includes('/') ? address : `${address}${own.slice(own.indexOf('/'))}`;
  if (!isVirtualAddress(cidr))
    throw new CommandFailed(
      `--address must be a host address with a valid prefix length, and not a network or broadcast address: ${cidr}`,
    );
  return { cidr, ownAddress: stripCidrPrefix(own) };
}

async function chooseNames(settings: Settings, request: AddressRequest) {
  const name = (request.name ?? settings.service.name ?? settings.hostname).toLowerCase();
  if (name === EXAMPLE_HOSTNAME)
    throw new CommandFailed('The gateway has no public name. Pass it with --name.');
  const takenNames = [name, EXAMPLE_HOSTNAME];
  const current = settings.hostname.toLowerCase();
  const hostname = request.hostname ?? (takenNames.includes(current) ? await findMachineName() : current);
  if (hostname === null || takenNames.includes(hostname))
    throw new CommandFailed(
      `The gateways will share the name ${name}, so this machine needs a DNS name of its own. Pass that with --hostname, or another shared name with --name.`,
    );
  return { name, hostname };
}

/** An admin UI on loopback would be lost with this gateway. It never leaves loopback without TLS. */
function publishAdminUi({ web }: Settings, address: string): EntryChange[] {
  if (!isLoopback(web.address) || web.trustedProxies.length > 0) return [];
  return [
    { path: ['web', 'address'], value: isIPv4(stripCidrPrefix(address)) ? '0.0.0.0' : '::' },
    { path: ['web', 'tls'], value: 'own-ca' },
  ];
}

async function checkAddress(settings: Settings, next: Settings, cidr: string): Promise<PathFinding[]> {
  const address = stripCidrPrefix(cidr);
  const local = localAddresses();
  const isServed = next.receive.listeners.some(
    (listener) => addressesServedBy(listener, serviceListeners(next), [cidr], local).length > 0,
  );
  if (!isServed)
    return [blocking(`No SMTP listener would answer on ${address}. Change listen.address in the setup.`)];
  if (settings.service.addresses.some((own) => isSameHost(own, cidr))) return [];
  if (filterAssignedAddresses([cidr], local).length > 0)
    return [blocking(`${address} is an address of this machine. Choose an unused one.`)];
  return findHolder(address).then(
    (holder) => (holder ? [blocking(`${address} is in use by ${holder}. Choose an unused address.`)] : []),
    () => [blocking(`It is not known whether ${address} is in use. Run: apt install iproute2`)],
  );
}

/** Never blocks: with split DNS or NAT, clients get other addresses than this machine does. */
export function checkServiceName(name: string, resolved: readonly string[], cidr: string): PathFinding[] {
  const address = stripCidrPrefix(cidr);
  if (resolved.length === 0)
    return [{ isBlocking: false, text: `${name} does not resolve. Point it to ${address} in DNS.` }];
  const sameFamily = resolved.filter((other) => isIPv4(other) === isIPv4(address));
  if (sameFamily.length > 0 && sameFamily.every((other) => isSameHost(other, address))) return [];
  const text = `${name} resolves to ${resolved.join(', ')} on this machine. Only clients that reach ${address} fail over: point the name there, unless split DNS or NAT already does.`;
  return [{ isBlocking: false, text }];
}

/** Changes nothing. */
export async function planServiceAddress(
  { settings, layout }: CommandContext,
  request: AddressRequest,
): Promise<AddressPlan> {
  if (settings.tryOut)
    throw new CommandFailed('This gateway is in demo mode. First run: sealgate setup apply --leave-demo');
  const subnets = localAddresses().map((local) => local.cidr);
  const { cidr, ownAddress } = placeInSubnet(request.address, subnets);
  const { name, hostname } = await chooseNames(settings, request);
  const { service } = settings;
  const isSet = service.name === name && service.addresses.includes(cidr) && settings.hostname === hostname;
  if (!isSet && readClusterFile(layout))
    throw new CommandFailed('This gateway is already in a cluster. See: sealgate cluster address --help');
  const changes = [
    { path: ['hostname'], value: hostname },
    { path: ['service', 'name'], value: name },
    { path: ['service', 'addresses'], value: service.addresses.includes(cidr) ? service.addresses : [cidr] },
    ...publishAdminUi(settings, cidr),
    ...(hasClusterAddress(settings) ? [] : await deriveClusterAddresses(settings, hostname, ownAddress)),
  ];
  const draft = await failOn([SettingsError], () =>
    draftSettings(settings, readClusterFile(layout) ? [] : changes),
  );
  const findings = await Promise.all([
    checkMachine(draft.settings, settings),
    checkAddress(settings, draft.settings, cidr),
    resolveHost(name).then((resolved) => checkServiceName(name, resolved, cidr)),
  ]);
  return { name, draft, findings: findings.flat() };
}

/** If the gateway does not start with the new settings, it keeps the previous ones. */
export async function applyServiceAddress({ layout }: CommandContext, { draft }: AddressPlan): Promise<void> {
  const isChanged = draft.after !== draft.before;
  if (isChanged) await failOn([SettingsError], () => writeSettings(draft));
  const restore = (): boolean => isChanged && restorePreviousSettings(draft.settings);
  const { failed } = await reloadSettings(draft.settings, layout).catch((error: Error) => {
    restore();
    throw error;
  });
  if (failed.length === 0) return;
  restore();
  const problems = failed.map(({ name, problem }) => `${name}: ${problem}`);
  throw new CommandFailed(
    render([problems, 'The gateway keeps its previous settings. No cluster was created.']),
  );
}

/** Links that name this gateway would not work while it is down. Returns the new URLs. */
export async function moveLinks(api: Api, hostname: string, name: string, reason: string): Promise<string[]> {
  const move = (url: string | null): string | null =>
    url !== null && hostname !== name && new URL(url).hostname === hostname.toLowerCase()
      ? url.replace(new RegExp(hostname, 'i'), name)
      : null;
  const webmail = await api.webmail.policy.query();
  const url = move(webmail.url);
  if (url !== null) await api.webmail.setPolicy.mutate({ policy: { ...webmail, url }, reason });
  const { policy: pdf } = await api.pdf.policy.query();
  const portalUrl = move(pdf.portalUrl);
  if (portalUrl !== null) await api.pdf.setPolicy.mutate({ policy: { ...pdf, portalUrl }, reason });
  return [url, portalUrl].filter((moved) => moved !== null);
}
