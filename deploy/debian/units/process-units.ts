/** A service and the socket that starts it (node/platform/runtime/unit.ts): for each process, for the backup, and for etcd. */
import { PROCESS_NAMES, type ProcessName } from '#node/host/supervisor/process-table.ts';
import { PACKAGE_DATA, UNIT_SOCKETS, UNIT_VARIABLE, unitNameOf } from '#node/platform/runtime/unit.ts';
import { type Needs, sandbox } from './sandbox.ts';

export const RUN_WORDS = '/usr/lib/sealgate/run-words';
const NODE = `/usr/lib/sealgate/node_modules/node-linux-${process.arch}/bin/node`;
const CLEAR_UNPACKED = `/usr/bin/find ${PACKAGE_DATA}/unpacked -mindepth 1 -delete`;
const SERVER: Needs = { network: true, lowPorts: true };

const PROCESSES: Readonly<Record<ProcessName, readonly [string, Needs]>> = {
  ledger: ['the event log', { network: true }],
  // What a module needs, nobody knows: the network for a device there, shared memory for some libraries.
  hsm: ['the hardware security module', { network: true, instead: { PrivateIPC: 'no' } }],
  keys: ['the private keys', {}],
  peer: ['the other gateways', SERVER],
  mailbox: ['the mailbox of the try-out', { network: true }],
  send: ['sends mail', { network: true }],
  protect: ['encrypts and decrypts mail', {}],
  fetch: ['fetches from other servers', { network: true }],
  validate: ['checks certificates', SERVER],
  // Chromium builds its own sandbox of namespaces, asks for its devices by netlink, and locks its profile by a link.
  render: [
    'prints HTML',
    {
      instead: {
        RestrictNamespaces: 'user pid net',
        RestrictAddressFamilies: 'AF_UNIX AF_NETLINK',
        SystemCallFilter: '@system-service chroot capset seccomp',
      },
    },
  ],
  web: [
    'the admin page',
    {
      ...SERVER,
      writes: '-/etc/sealgate',
      runsIp: true,
      instead: { Environment: 'SEALGATE_NETWORK_SOCKET=/run/sealgate-network/network.sock' },
    },
  ],
  portal: ['the reply portal', SERVER],
  webmail: ['webmail', { ...SERVER, links: true }],
  publish: ['the key server', SERVER],
  receive: ['accepts mail', SERVER],
};

interface Started {
  readonly name: string;
  readonly does: string;
  readonly user: string;
  /** Who may start it. */
  readonly caller: string;
  readonly commands: string;
  readonly needs: Needs;
}

const STARTED: readonly Started[] = [
  ...PROCESS_NAMES.map((name) => ({
    name,
    does: PROCESSES[name][0],
    user: unitNameOf(name),
    caller: 'sealgate',
    commands: `ExecStart=${RUN_WORDS} /run/sealgate/${name}.words`,
    needs: PROCESSES[name][1],
  })),
  {
    name: 'backup',
    does: 'makes one backup',
    user: unitNameOf('backup'),
    caller: unitNameOf('web'),
    commands: `ExecStart=${NODE} --max-semi-space-size=4 /usr/lib/sealgate/dist/job.js\nExecStopPost=${CLEAR_UNPACKED}`,
    needs: {},
  },
  {
    name: 'etcd',
    does: 'etcd, which orders the changes of a cluster',
    user: unitNameOf('ledger'),
    caller: unitNameOf('ledger'),
    commands: `ExecStart=${RUN_WORDS} ${PACKAGE_DATA}/etcd/etcd.words`,
    needs: { network: true },
  },
];

/** Those that end with the gateway. */
export const SUPERVISED = [...PROCESS_NAMES, 'backup'].map((name) => `${unitNameOf(name)}.service`);
export const SOCKET_UNITS = STARTED.map(({ name }) => `${unitNameOf(name)}.socket`);

const serviceOf = ({ name, does, user, commands, needs }: Started): string => `[Unit]
Description=Sealgate: ${does}
Documentation=man:sealgate(1)
Requires=${unitNameOf(name)}.socket
After=network.target
# When the machine goes down, the gateway ends its processes itself, in order.
Before=sealgate.service
# The gateway starts it, by the socket, and waits between its attempts.
StartLimitIntervalSec=0

[Service]
User=${user}
Environment=${UNIT_VARIABLE}=${name} SEALGATE_CONFIG=/etc/sealgate/sealgate.yaml
SyslogIdentifier=${unitNameOf(name)}
WorkingDirectory=${PACKAGE_DATA}
${commands}
KillMode=mixed
TimeoutStopSec=30
${sandbox(needs)}`;

const socketOf = ({ name, caller }: Started): string => `[Unit]
Description=Sealgate: starts ${unitNameOf(name)}.service
Documentation=man:sealgate(1)

[Socket]
ListenStream=${UNIT_SOCKETS}/${name}.sock
SocketUser=${caller}
SocketMode=0600
# Who waits when the service ends is told so, and decides himself when to try again.
FlushPending=yes
TriggerLimitIntervalSec=0
`;

/** By name. */
export const processUnits = (): Record<string, string> =>
  Object.fromEntries(
    STARTED.flatMap((unit) => [
      [`${unitNameOf(unit.name)}.service`, serviceOf(unit)],
      [`${unitNameOf(unit.name)}.socket`, socketOf(unit)],
    ]),
  );
