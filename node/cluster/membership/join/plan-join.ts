/**
 * What a join would do, and what stands in its way. It changes nothing on either machine, and leaves the token unused.
 *
 * A new installation, which is in demo mode and listens on loopback, gets its name and addresses here.
 */
import { ClusterError } from '#node/cluster/administration/cluster-error.ts';
import { readClusterFile } from '#node/cluster/membership/cluster-file.ts';
import type { CheckRequest, CheckResponse } from '#node/cluster/membership/join-protocol.ts';
import {
  deriveClusterAddresses,
  findMachineName,
  findSourceAddress,
  hasClusterAddress,
  resolveHost,
} from '#node/cluster/membership/machine-settings.ts';
import { splitAddress } from '#node/cluster/peer/link/peer-client.ts';
import { isLoopback } from '#node/platform/config/address-syntax.ts';
import type { EntryChange } from '#node/platform/config/apply-yaml-changes.ts';
import { draftSettings, type SettingsDraft } from '#node/platform/config/edit-settings.ts';
import { EXAMPLE_HOSTNAME } from '#node/platform/config/setting-defaults.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { checkPath, type PathFinding } from './check-path.ts';
import { assertCanJoin, describeCandidate, type JoinOptions, requireToken } from './join-cluster.ts';
import { readPendingJoin } from './pending-join.ts';
import { requestCheck } from './request-join.ts';

export interface JoinPlan {
  /** Its settings include the cluster's shared ones. Only a new installation's file changes. */
  readonly draft: SettingsDraft;
  readonly findings: readonly PathFinding[];
  /** The gateway can start only after its HSM token is trusted. */
  readonly needsTrust: boolean;
}

const toSharedValues = ({ settings }: CheckResponse): SettingsDraft['shared'] => ({
  before: settings,
  after: settings,
});

/** A gateway that joins a member on its own machine keeps its settings. */
export async function isNewInstallation({ settings, layout, address }: JoinOptions): Promise<boolean> {
  if (!settings.tryOut || hasClusterAddress(settings) || readClusterFile(layout)) return false;
  return !(await resolveHost(splitAddress(address)[0])).some(isLoopback);
}

/** `isNew` comes from `isNewInstallation`. Rejects with ClusterError or SettingsError. */
export async function planJoin(
  options: JoinOptions,
  { isNew, hostname }: { readonly isNew: boolean; readonly hostname?: string | undefined },
): Promise<JoinPlan> {
  const { settings, layout, address, nowMs, onWait } = options;
  const token = requireToken(options.token);
  if (isNew) assertCanJoin(layout);
  const pending = readPendingJoin(layout);
  const node = pending?.tokenId === token.id ? pending.node : null;
  async function queryMember(endpoints: CheckRequest['endpoints']): Promise<CheckResponse> {
    const request = {
      ...describeCandidate(settings, token, nowMs()),
      witness: false,
      node,
      endpoints,
    } as const;
    const response = await requestCheck(address, token, request, onWait);
    if (response) return response;
    throw new ClusterError('refused', `${address} runs an earlier release. Upgrade the cluster first.`);
  }
  const member = await queryMember([]);
  const changes = isNew ? await deriveSettings(options, member, hostname) : [];
  const draft = draftSettings(settings, changes, toSharedValues(member));
  const findings = await checkPath(
    draft.settings,
    member,
    async (ports) => (await queryMember(ports)).errors,
  );
  findings.push(...(await checkNames(draft.settings, member)));
  return { draft, findings, needsTrust: member.needsTrust };
}

async function deriveSettings(
  { settings, address }: JoinOptions,
  member: CheckResponse,
  givenHostname: string | undefined,
): Promise<EntryChange[]> {
  if (!member.isDemo && !member.settings.some(({ name }) => name === 'receive.listeners'))
    throw new ClusterError(
      'refused',
      `The cluster does not share its listeners, so this gateway would accept no mail. Run on ${member.name}: sealgate config share`,
    );
  const [host, port] = splitAddress(address);
  const ownAddress = await findSourceAddress(host, Number(port));
  if (ownAddress === null) throw new ClusterError('unreachable', `This machine has no route to ${host}.`);
  const serviceName = draftSettings(settings, [], toSharedValues(member)).settings.service.name;
  const hostname = await chooseHostname(givenHostname, settings.hostname, {
    member: member.hostname,
    service: serviceName,
  });
  return [
    { path: ['node'], value: findFreeName(settings.node, member.takenNames) },
    { path: ['hostname'], value: hostname },
    // A cluster in demo mode must not deliver mail through its new member.
    { path: ['tryOut'], value: member.isDemo },
    ...(await deriveClusterAddresses(settings, hostname, ownAddress)),
  ];
}

/** Rejects with ClusterError if this machine has no name of its own. */
export async function chooseHostname(
  given: string | undefined,
  current: string,
  { member, service }: { readonly member: string; readonly service: string | undefined },
): Promise<string> {
  const reservedNames = new Map([
    [EXAMPLE_HOSTNAME, 'only an example'],
    [member.toLowerCase(), 'the name of a member'],
    [service?.toLowerCase(), 'the name that the gateways share'],
  ]);
  const findReservation = (name: string): string | undefined => reservedNames.get(name.toLowerCase());
  const hostname = given ?? (findReservation(current) ? await findMachineName() : current);
  if (hostname !== null && !findReservation(hostname)) return hostname;
  throw new ClusterError(
    'refused',
    given === undefined
      ? 'This machine needs a DNS name of its own. Pass it with --hostname.'
      : `--hostname ${given} is ${findReservation(given)}. Choose a DNS name that only this machine has.`,
  );
}

function findFreeName(preferred: string, taken: readonly string[]): string {
  let name = preferred;
  for (let number = 1; taken.includes(name); number += 1) name = `gateway-${number}`;
  return name;
}

/** Mail servers and browsers need these names, even if the gateways reach each other by address. */
async function checkNames({ hostname, service }: Settings, member: CheckResponse): Promise<PathFinding[]> {
  const names = [...new Set([hostname, member.hostname, service.name ?? hostname])];
  const addresses = await Promise.all(names.map(resolveHost));
  return names
    .filter((_, i) => addresses[i]?.length === 0)
    .map((name) => ({ isBlocking: false, text: `${name} does not resolve. Add it to DNS.` }));
}
