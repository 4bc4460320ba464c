/** The addresses that a port mapping puts in the place of the client's: Docker that of the router, Podman the container's own. */
import { networkInterfaces } from 'node:os';
import { readTextIfThere } from '#node/platform/files/read-if-there.ts';

/** proc_net(5): one column of a table of routes, where it is hexadecimal and names a router. */
function routersIn(table: string, column: number): Buffer[] {
  return (readTextIfThere(`/proc/net/${table}`) ?? '')
    .split('\n')
    .map((line) => line.trim().split(/\s+/)[column] ?? '')
    .filter((cell) => /^[0-9a-f]+$/i.test(cell) && /[^0]/.test(cell))
    .map((cell) => Buffer.from(cell, 'hex'));
}

export function mappedAddresses(): string[] {
  const own = Object.values(networkInterfaces()).flatMap((all) => all ?? []);
  return [
    ...new Set([
      ...routersIn('route', 2).map((octets) => octets.reverse().join('.')), // Little-endian on amd64 and arm64.
      ...routersIn('ipv6_route', 4).map((octets) => octets.toString('hex').replace(/(.{4})(?!$)/g, '$1:')),
      ...own.filter(({ internal }) => !internal).map(({ address }) => address),
    ]),
  ];
}
