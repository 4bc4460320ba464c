/** The helper that runs keepalived (ADR 0024). It starts only if virtual IP addresses are set. */
import { HELPER_FOLDER } from '#node/host/address/keepalived-process.ts';
import { PACKAGE_DATA, serviceUnitName, UNIT_SOCKETS, UNIT_VARIABLE } from '#node/platform/runtime/unit.ts';
import { renderSandbox } from './sandbox.ts';

export const ADDRESS_SOCKET = `${UNIT_SOCKETS}/address.sock`;
export const ADDRESS_USER = serviceUnitName('address');

const CAPABILITIES = 'CAP_NET_ADMIN CAP_NET_RAW';

const SERVICE = `[Unit]
Description=Sealgate: keepalived for the service address
Documentation=man:sealgate(1)
Requires=sealgate-address.socket
After=network.target
# It stops after the gateway, so that active sessions can finish.
Before=sealgate.service
PartOf=sealgate.service
StartLimitIntervalSec=0

[Service]
# It can only manage addresses and write to its own folder. The gateway's settings and data are inaccessible.
User=${ADDRESS_USER}
Environment=${UNIT_VARIABLE}=address
ExecStart=/usr/bin/sealgate cluster serve-address
SyslogIdentifier=sealgate-address
Restart=on-failure
RestartSec=1
TimeoutStopSec=15
RuntimeDirectory=sealgate-address
# The next run removes any addresses that this one has left behind.
RuntimeDirectoryPreserve=yes
InaccessiblePaths=-${PACKAGE_DATA} -/etc/sealgate
${renderSandbox({
  network: true,
  overrides: {
    ReadWritePaths: HELPER_FOLDER,
    AmbientCapabilities: CAPABILITIES,
    CapabilityBoundingSet: CAPABILITIES,
    // Gratuitous ARP needs packet sockets.
    RestrictAddressFamilies: 'AF_UNIX AF_INET AF_INET6 AF_NETLINK AF_PACKET',
  },
})}`;

const SOCKET = `[Unit]
Description=Sealgate: starts sealgate-address.service
Documentation=man:sealgate(1)

[Socket]
ListenStream=${ADDRESS_SOCKET}
SocketUser=${serviceUnitName('web')}
SocketMode=0600
FlushPending=yes
TriggerLimitIntervalSec=0
`;

export const ADDRESS_UNITS: Readonly<Record<string, string>> = {
  'sealgate-address.service': SERVICE,
  'sealgate-address.socket': SOCKET,
};
