/** An isolated Ethernet segment whose machines are network namespaces. Needs root and iproute2. */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { stripCidrPrefix } from '#node/platform/service-address/local-addresses.ts';

export interface SubnetMachine {
  /** The path of its network namespace. */
  readonly namespace: string;
  /** The arguments that run a command on this machine. */
  command(...args: string[]): [string, string[]];
  ip(...args: string[]): string;
  /** Whether `eth0` has this address, whatever its prefix. */
  has(cidr: string): boolean;
  /** Deletes `eth0` and creates it again, as restarting a bond or a VLAN does. */
  recreateInterface(): void;
  /** Drops or passes its frames at the switch. Its own link stays up. */
  setConnected(isConnected: boolean): void;
  /** Isolated machines cannot reach each other, but can still reach the rest. */
  setIsolated(isIsolated: boolean): void;
}

const ip = (...args: string[]): string => execFileSync('ip', args, { encoding: 'utf8' });

export function subnet() {
  const hub = `sg-${randomBytes(4).toString('hex')}`;
  const namespaces = [hub];
  ip('netns', 'add', hub);
  ip('-n', hub, 'link', 'add', 'switch', 'up', 'type', 'bridge');
  return {
    /** Connects this process's own network namespace, which must not be the host's. */
    attach(cidr: string): void {
      ip('link', 'add', 'eth0', 'up', 'type', 'veth', 'peer', 'name', 'own', 'netns', hub);
      ip('-n', hub, 'link', 'set', 'own', 'up', 'master', 'switch');
      ip('address', 'add', cidr, 'dev', 'eth0');
    },
    add(...cidrs: string[]): SubnetMachine {
      const port = `port${namespaces.length}`;
      const name = `${hub}-${port}`;
      ip('netns', 'add', name);
      namespaces.push(name);
      const createInterface = (): void => {
        ip('-n', hub, 'link', 'add', port, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', name);
        ip('-n', hub, 'link', 'set', port, 'up', 'master', 'switch');
        for (const cidr of cidrs)
          ip('-n', name, 'address', 'add', cidr, 'dev', 'eth0', ...(cidr.includes(':') ? ['nodad'] : []));
        for (const device of ['lo', 'eth0']) ip('-n', name, 'link', 'set', device, 'up');
      };
      createInterface();
      return {
        namespace: `/run/netns/${name}`,
        command: (...args) => ['ip', ['netns', 'exec', name, ...args]],
        ip: (...args) => ip('-n', name, ...args),
        has: (cidr) =>
          ip('-n', name, '-brief', 'address', 'show', 'eth0').includes(` ${stripCidrPrefix(cidr)}/`),
        recreateInterface() {
          ip('-n', name, 'link', 'delete', 'eth0');
          createInterface();
        },
        setIsolated: (isIsolated) =>
          void ip(
            '-n',
            hub,
            'link',
            'set',
            port,
            'type',
            'bridge_slave',
            'isolated',
            isIsolated ? 'on' : 'off',
          ),
        setConnected: (isConnected) =>
          void ip('-n', hub, 'link', 'set', port, ...(isConnected ? ['master', 'switch'] : ['nomaster'])),
      };
    },
    remove() {
      for (const name of namespaces) ip('netns', 'delete', name);
    },
  };
}
