/** Checks this machine's addresses against the service address, which moves between gateways. */
import { isIP } from 'node:net';
import { valueAt } from '#domain/kernel/text/yaml-errors.ts';
import { createPeerMatcher } from '#node/platform/auth/peer-list.ts';
import type { Settings } from './settings.ts';

type Path = readonly (string | number)[];

const parsePaths = (names: string): Path[] => names.split(/\s+/).map((name) => name.split('.'));

const LISTENER_ADDRESS_PATHS =
  parsePaths(`receive.submission.address web.address web.crl.address portal.address publish.address
  validate.ocsp.address webmail.address`);
const HOST_ADDRESS_PATHS =
  parsePaths(`health.address webmail.linkAddress send.bindAddress send.bindAddress6 cluster.peer.address
  cluster.peer.advertise cluster.etcd.address cluster.etcd.advertiseHost`);

/**
 * Finds a setting that uses the service address as if it belonged to this machine. It would work on the gateway that
 * holds the address, and fail on the other one or after a failover.
 */
export function findServiceConflict(settings: Settings): { path: Path; problem: string } | null {
  const { addresses, name } = settings.service;
  if (addresses.length === 0) return null;
  const isVirtual = createPeerMatcher(addresses.map((cidr) => cidr.replace(/\/.*/, '')));
  const listeners = [
    ...settings.receive.listeners.map((_, index) => ['receive', 'listeners', index, 'address']),
    ...LISTENER_ADDRESS_PATHS,
  ];
  for (const path of [...listeners, ...HOST_ADDRESS_PATHS]) {
    const value = String(valueAt(settings, path) ?? '');
    const host = path.at(-1) === 'advertise' ? value.replace(/^\[|\]?:\d+$/g, '') : value;
    if (host.toLowerCase() === name)
      return {
        path,
        problem: `${host} is also service.name, which leads to either gateway. Use two different names`,
      };
    if (!isVirtual(host)) continue;
    const advice = HOST_ADDRESS_PATHS.includes(path)
      ? "Use one of this machine's own addresses"
      : `Use ${isIP(host) === 6 ? '::' : '0.0.0.0'} or this machine's own address in that subnet; both also answer on ${host}`;
    return {
      path,
      problem: `${host} is in service.addresses, so only one gateway has it at a time. ${advice}`,
    };
  }
  return null;
}
