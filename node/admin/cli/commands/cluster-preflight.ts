/** What `cluster init` and `cluster join` check on their own machine before they change it. */
import { once } from 'node:events';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import { checkEtcdBinary } from '#node/cluster/membership/etcd/etcd-binary.ts';
import { tryToListen } from '#node/cluster/membership/gateway-ports.ts';
import { describeListenError, type PathFinding } from '#node/cluster/membership/join/check-path.ts';
import { findKeepalived } from '#node/host/address/keepalived-process.ts';
import {
  addressesOverlap,
  listListeningPorts,
  listOpenPorts,
} from '#node/platform/config/listening-ports.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { isInSubnet, localAddresses } from '#node/platform/service-address/local-addresses.ts';
import { flatten, type Lines } from '../core/output.ts';

export const blocking = (text: string): PathFinding => ({ isBlocking: true, text });

/** `running` are the settings of the gateway if it is running, whose own ports do not count as taken. */
async function findTakenPorts(next: Settings, running: Settings | null): Promise<PathFinding[]> {
  const ownPorts = running ? listOpenPorts(running) : [];
  const findings: PathFinding[] = [];
  for (const { path, address, port } of listListeningPorts(next)) {
    const isOwn = ownPorts.some((own) => own.port === port && addressesOverlap(own.address, address));
    if (isOwn || path[0] === 'mailboxPort') continue;
    const server = await tryToListen(address, port);
    if (typeof server === 'string')
      findings.push(blocking(describeListenError(next.node, address, port, server)));
    else await once(server.close(), 'close');
  }
  return findings;
}

function checkServiceAddresses({ node, service }: Settings): PathFinding[] {
  if (service.addresses.length === 0) return [];
  const isLocal = (address: string): boolean =>
    localAddresses().some(({ cidr }) => isInSubnet(address, cidr));
  const foreign = service.interface ? [] : service.addresses.filter((address) => !isLocal(address));
  return [
    ...foreign.map((address) =>
      blocking(`${node} is not in the subnet of the service address ${address}. Connect it to that subnet.`),
    ),
    ...(findKeepalived()
      ? []
      : [blocking(`keepalived is not installed on ${node}. Run: apt install keepalived`)]),
  ];
}

async function checkEtcd({ cluster }: Settings): Promise<PathFinding[]> {
  if (cluster.external) return [];
  return checkEtcdBinary(cluster.etcd.binary).then(
    () => [],
    (error: Error) => [blocking(error.message)],
  );
}

/** `next` are the settings that the gateway will have. */
export async function checkMachine(next: Settings, running: Settings | null): Promise<PathFinding[]> {
  return [
    ...(await findTakenPorts(next, running)),
    ...checkServiceAddresses(next),
    ...(await checkEtcd(next)),
  ];
}

export const formatFindings = (findings: readonly PathFinding[]): Lines => [
  ...new Set(findings.map(({ isBlocking, text }) => `${isBlocking ? '!  ' : 'warning: '}${text}`)),
];

/** Throws if a finding is blocking. `outlook` says what to do then. */
export function requireNoBlocker(findings: readonly PathFinding[], outlook: string): void {
  if (findings.some(({ isBlocking }) => isBlocking))
    throw new CommandFailed(flatten([formatFindings(findings), outlook]).join('\n'));
}
