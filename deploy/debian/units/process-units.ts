/** A service and its activation socket (node/platform/runtime/unit.ts) for each process, for the backup job and for etcd. */
import { PROCESS_NAMES, type ProcessName } from '#node/host/supervisor/process-table.ts';
import { PACKAGE_DATA, serviceUnitName, UNIT_SOCKETS, UNIT_VARIABLE } from '#node/platform/runtime/unit.ts';
import { ADDRESS_SOCKET } from './address-units.ts';
import { renderSandbox, type SandboxOptions } from './sandbox.ts';

/** A script that runs the command line stored in a `.words` file. */
export const RUN_ARGV_SCRIPT = '/usr/lib/sealgate/run-words';
const NODE = `/usr/lib/sealgate/node_modules/node-linux-${process.arch}/bin/node`;
const CLEAR_UNPACKED = `/usr/bin/find ${PACKAGE_DATA}/unpacked -mindepth 1 -delete`;
const SERVER_SANDBOX: SandboxOptions = { network: true, lowPorts: true };

const PROCESSES: Readonly<Record<ProcessName, readonly [description: string, sandbox: SandboxOptions]>> = {
  ledger: ['event log', { network: true }],
  // A vendor's module may need anything: the network for a remote device, or shared memory.
  hsm: ['hardware security module', { network: true, overrides: { PrivateIPC: 'no' } }],
  keys: ['private keys', {}],
  peer: ['communication with other gateways', SERVER_SANDBOX],
  mailbox: ['demo mailbox', { network: true }],
  send: ['mail delivery', { network: true }],
  protect: ['mail encryption and decryption', { runsOcr: true }],
  fetch: ['requests to external servers', { network: true }],
  validate: ['certificate validation', SERVER_SANDBOX],
  // Chromium creates namespaces for its own sandbox, enumerates devices over netlink, and locks its profile with a
  // symbolic link.
  render: [
    'HTML rendering',
    {
      overrides: {
        RestrictNamespaces: 'user pid net',
        RestrictAddressFamilies: 'AF_UNIX AF_NETLINK',
        SystemCallFilter: '@system-service chroot capset seccomp',
      },
    },
  ],
  web: [
    'admin UI',
    {
      ...SERVER_SANDBOX,
      writablePath: '-/etc/sealgate',
      runsIp: true,
      runsOcr: true,
      overrides: {
        Environment: [
          'SEALGATE_NETWORK_SOCKET=/run/sealgate-network/network.sock',
          `SEALGATE_ADDRESS_SOCKET=${ADDRESS_SOCKET}`,
        ],
      },
    },
  ],
  portal: ['reply portal', SERVER_SANDBOX],
  webmail: ['webmail', { ...SERVER_SANDBOX, symlinks: true }],
  publish: ['key server', SERVER_SANDBOX],
  receive: ['SMTP server', SERVER_SANDBOX],
};

interface ActivatedService {
  readonly name: string;
  readonly description: string;
  readonly user: string;
  /** The user who may start the service. */
  readonly caller: string;
  readonly commands: string;
  readonly sandboxOptions: SandboxOptions;
}

function toProcessService(name: ProcessName): ActivatedService {
  const [description, sandboxOptions] = PROCESSES[name];
  const commands = `ExecStart=${RUN_ARGV_SCRIPT} /run/sealgate/${name}.words`;
  return { name, description, user: serviceUnitName(name), caller: 'sealgate', commands, sandboxOptions };
}

const SERVICES: readonly ActivatedService[] = [
  ...PROCESS_NAMES.map(toProcessService),
  {
    name: 'backup',
    description: 'backup job',
    user: serviceUnitName('backup'),
    caller: serviceUnitName('web'),
    commands: `ExecStart=${NODE} --max-semi-space-size=4 /usr/lib/sealgate/dist/job.js\nExecStopPost=${CLEAR_UNPACKED}`,
    sandboxOptions: {},
  },
  {
    name: 'etcd',
    description: 'etcd for cluster consensus',
    user: serviceUnitName('ledger'),
    caller: serviceUnitName('ledger'),
    commands: `ExecStart=${RUN_ARGV_SCRIPT} ${PACKAGE_DATA}/etcd/etcd.words`,
    sandboxOptions: { network: true },
  },
];

/** The services that stop with the gateway. */
export const SUPERVISED_UNITS = [...PROCESS_NAMES, 'backup'].map(
  (name) => `${serviceUnitName(name)}.service`,
);
export const SOCKET_UNITS = SERVICES.map(({ name }) => `${serviceUnitName(name)}.socket`);

const renderServiceUnit = ({
  name,
  description,
  user,
  commands,
  sandboxOptions,
}: ActivatedService): string => `[Unit]
Description=Sealgate: ${description}
Documentation=man:sealgate(1)
Requires=${serviceUnitName(name)}.socket
After=network.target
# At shutdown, the gateway stops its processes itself, in the right order.
Before=sealgate.service
# The gateway starts this service through its socket and applies its own back-off.
StartLimitIntervalSec=0

[Service]
User=${user}
Environment=${UNIT_VARIABLE}=${name} SEALGATE_CONFIG=/etc/sealgate/sealgate.yaml
SyslogIdentifier=${serviceUnitName(name)}
WorkingDirectory=${PACKAGE_DATA}
${commands}
KillMode=mixed
TimeoutStopSec=30
${renderSandbox(sandboxOptions)}`;

const renderSocketUnit = ({ name, caller }: ActivatedService): string => `[Unit]
Description=Sealgate: starts ${serviceUnitName(name)}.service
Documentation=man:sealgate(1)

[Socket]
ListenStream=${UNIT_SOCKETS}/${name}.sock
SocketUser=${caller}
SocketMode=0600
# Drop pending connections when the service exits, so that the caller decides when to retry.
FlushPending=yes
TriggerLimitIntervalSec=0
`;

/** Unit file contents by file name. */
export const processUnits = (): Record<string, string> =>
  Object.fromEntries(
    SERVICES.flatMap((unit) => [
      [`${serviceUnitName(unit.name)}.service`, renderServiceUnit(unit)],
      [`${serviceUnitName(unit.name)}.socket`, renderSocketUnit(unit)],
    ]),
  );
