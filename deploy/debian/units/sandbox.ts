/** The part `[Service]` that all services of the gateway share, and the few ways in which one may need more (systemd.exec(5)). */

export interface Needs {
  /** Without it the service has a network of its own, which is empty. */
  readonly network?: true;
  /** Ports below 1024. */
  readonly lowPorts?: true;
  /** Beside the data folder, in which ACLs decide. */
  readonly writes?: string;
  /** A link in a folder that processes share could make another one write over its own files. */
  readonly links?: true;
  /** `ip` drops the capabilities that it inherits, and fails when it may not. */
  readonly runsIp?: true;
  /** Lines that take the place of those with the same names. */
  readonly instead?: Readonly<Record<string, string | readonly string[]>>;
}

export function sandbox({ network, lowPorts, writes, links, runsIp, instead }: Needs): string {
  const capabilities = lowPorts ? 'CAP_NET_BIND_SERVICE' : '';
  const lines: Record<string, string | readonly string[]> = {
    UMask: '0077',
    LimitCORE: '0',
    LimitNOFILE: '65536',
    ProtectSystem: 'strict',
    ReadWritePaths: ['/var/lib/sealgate', ...(writes ? [writes] : [])].join(' '),
    AmbientCapabilities: capabilities,
    CapabilityBoundingSet: capabilities,
    PrivateNetwork: network ? 'no' : 'yes',
    // The resolver asks by netlink which addresses the machine has.
    RestrictAddressFamilies: network ? 'AF_UNIX AF_INET AF_INET6 AF_NETLINK' : 'AF_UNIX',
    ...Object.fromEntries(SWITCHED_ON.map((name) => [name, 'yes'])),
    ProtectProc: 'invisible',
    SystemCallArchitectures: 'native',
    SystemCallFilter: [
      '@system-service',
      `~@privileged @resources mknod mknodat${links ? '' : ' symlink symlinkat'}`,
      ...(runsIp ? ['capset'] : []),
    ],
    SystemCallErrorNumber: 'EPERM',
    ...instead,
  };
  return Object.entries(lines)
    .flatMap(([name, values]) => [values].flat().map((value) => `${name}=${value}\n`))
    .join('');
}

/** Not MemoryDenyWriteExecute: Node compiles JavaScript while it runs. */
const SWITCHED_ON =
  `NoNewPrivileges ProtectHome PrivateTmp PrivateDevices PrivateIPC ProtectClock ProtectHostname ProtectKernelLogs
  ProtectKernelModules ProtectKernelTunables ProtectControlGroups RestrictNamespaces RestrictRealtime RestrictSUIDSGID
  LockPersonality`.split(/\s+/);
