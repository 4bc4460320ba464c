/** What `cluster init` and `cluster join` check on their own machine before they change it. */
import { once } from 'node:events';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import { checkEtcdBinary } from '#node/cluster/membership/etcd/etcd-binary.ts';
import { tryToListen } from '#node/cluster/membership/gateway-ports.ts';
import type { PathFinding } from '#node/cluster/membership/join/check-path.ts';
import { findKeepalived } from '#node/host/address/keepalived-process.ts';
import { readPairingOffer } from '#node/partners/webmail/protocol/built-in-offer.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import {
  addressesOverlap,
  type ListeningPort,
  listListeningPorts,
  listOpenPorts,
} from '#node/platform/config/listening-ports.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { isInSubnet, localAddresses } from '#node/platform/service-address/local-addresses.ts';
import { flatten, type Lines } from '../core/output.ts';

export const blocking = (text: string): PathFinding => ({ isBlocking: true, text });

function listOwnPorts(running: Settings): Pick<ListeningPort, 'address' | 'port'>[] {
  const demoWebmail = running.hasDemoWebmail && readPairingOffer(dataLayout(running.data));
  const demoPorts = demoWebmail ? [demoWebmail.port, demoWebmail.linkPort] : [];
  return [...listOpenPorts(running), ...demoPorts.map((port) => ({ address: '127.0.0.1', port }))];
}

/** `running` are the settings of the gateway if it is running, whose own ports do not count as taken. */
async function findTakenPorts(next: Settings, running: Settings | null): Promise<PathFinding[]> {
  const ownPorts = running ? listOwnPorts(running) : [];
  const problems: string[] = [];
  for (const { path, address, port } of listListeningPorts(next)) {
    const isOwn = ownPorts.some((own) => own.port === port && addressesOverlap(own.address, address));
    if (isOwn || path[0] === 'mailboxPort') continue;
    const result = await tryToListen(address, port);
    if (typeof result !== 'string') await once(result.close(), 'close');
    else if (result === 'EADDRINUSE')
      problems.push(
        `Another program on ${next.node} uses port ${port}. Stop it; to find it, run: ss -ltnp sport = :${port}`,
      );
    // The service may have a privilege that this command lacks.
    else if (result !== 'EACCES')
      problems.push(`${next.node} cannot listen on ${address}, port ${port}: ${result}.`);
  }
  return problems.map(blocking);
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

/** Throws if a finding is blocking. `advice` says what to do then. */
export function requireNoBlocker(findings: readonly PathFinding[], advice: string): void {
  if (findings.some(({ isBlocking }) => isBlocking))
    throw new CommandFailed(flatten([formatFindings(findings), advice]).join('\n'));
}
