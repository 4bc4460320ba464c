/** Network namespaces joined by an isolated bridge. Needs root. */
import { execFileSync } from 'node:child_process';

/** RFC 5737. The router is the container runtime's bridge address, from which connections to a mapped port appear to come. */
export const RANGE = '192.0.2.0/24';
export const ROUTER = '192.0.2.1';

export interface NetworkHost {
  readonly address: string;
  /** The path of its namespace. */
  readonly path: string;
}

export interface ContainerNetwork {
  readonly router: NetworkHost;
  /** Returns the same host for the same name. */
  host(name: string): NetworkHost;
  remove(): void;
}

const ip = (words: string): unknown => execFileSync('ip', words.split(' '), { stdio: 'inherit' });

export function containerNetwork(): ContainerNetwork {
  const hosts = new Map<string, NetworkHost>();
  const namespaceFor = (name: string): string => `sealgate-${process.pid}-${name}`;
  function add(name: string, address: string, link: () => void): NetworkHost {
    const space = namespaceFor(name);
    const host = { address, path: `/run/netns/${namespaceFor(name)}` };
    ip(`netns add ${space}`);
    hosts.set(name, host);
    link();
    ip(`-n ${space} address add ${address}/24 dev eth0`);
    for (const device of ['lo', 'eth0']) ip(`-n ${space} link set ${device} up`);
    return host;
  }
  const hub = namespaceFor('router');
  return {
    router: add('router', ROUTER, () => ip(`-n ${hub} link add eth0 type bridge`)),
    host(name) {
      const known = hosts.get(name);
      if (known) return known;
      const number = 10 + hosts.size;
      const host = add(name, `192.0.2.${number}`, () => {
        ip(`-n ${hub} link add to${number} type veth peer name eth0 netns ${namespaceFor(name)}`);
        ip(`-n ${hub} link set to${number} master eth0 up`);
      });
      ip(`-n ${namespaceFor(name)} route add default via ${ROUTER}`);
      return host;
    },
    remove() {
      for (const name of hosts.keys()) ip(`netns delete ${namespaceFor(name)}`);
    },
  };
}
