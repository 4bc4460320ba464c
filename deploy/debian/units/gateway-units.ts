/** `sealgate.service`, the one that an administrator starts and stops, and the two that come and go with it. */
import { PACKAGE_DATA, UNIT_VARIABLE } from '#node/platform/runtime/unit.ts';
import { SOCKET_UNITS, SUPERVISED } from './process-units.ts';
import { sandbox } from './sandbox.ts';

const WITNESS_MARK = `${PACKAGE_DATA}/cluster/witness.key`;

const GATEWAY = `[Unit]
Description=Sealgate e-mail encryption gateway
Documentation=man:sealgate(1)
Wants=network-online.target sealgate-witness.service
Requires=sealgate-rights.service
Wants=${SOCKET_UNITS.join(' ')}
After=network-online.target sealgate-rights.service ${SOCKET_UNITS.join(' ')}
ConditionPathExists=!${WITNESS_MARK}
StartLimitIntervalSec=0

[Service]
# The supervisor. Each process of the gateway is a service of its own, which it starts and ends.
User=sealgate
Environment=${UNIT_VARIABLE}=start
ExecStart=/usr/bin/sealgate start
# It tells by systemd-notify when the processes serve; after a minute it does in any case.
Type=notify
NotifyAccess=all
TimeoutStartSec=150
# Wrong settings stay wrong.
RestartPreventExitStatus=2
# After a crash none of them may be left while root sets the rights.
ExecStopPost=-+/bin/sh -c 'systemctl kill --signal=KILL ${SUPERVISED.join(' ')} 2>/dev/null'
Restart=always
RestartSec=2
# Sessions and deliveries under way end by themselves; then the gateway ends what is left.
KillMode=mixed
TimeoutStopSec=150
WorkingDirectory=${PACKAGE_DATA}
RuntimeDirectory=sealgate
RuntimeDirectoryMode=0750
# It sees and kills a process that does not end; the network is for a syslog server.
${sandbox({
  network: true,
  writes: '-/etc/sealgate',
  instead: { AmbientCapabilities: 'CAP_KILL', CapabilityBoundingSet: 'CAP_KILL', ProtectProc: 'default' },
})}
[Install]
WantedBy=multi-user.target
`;

const RIGHTS = `[Unit]
Description=Sealgate: owners and ACLs of its files
Documentation=man:sealgate(1)
PartOf=sealgate.service
RequiresMountsFor=${PACKAGE_DATA}

[Service]
# As root, but able to write nothing except the gateway's two folders.
Type=oneshot
RemainAfterExit=yes
ExecStartPre=+/usr/bin/mkdir -p -m 0700 ${PACKAGE_DATA}
ExecStart=/usr/bin/sealgate rights
SyslogIdentifier=sealgate-rights
${sandbox({
  links: true,
  instead: {
    ReadWritePaths: `-${PACKAGE_DATA} /etc/sealgate`,
    CapabilityBoundingSet: 'CAP_CHOWN CAP_DAC_OVERRIDE CAP_FOWNER CAP_FSETID',
    RestrictSUIDSGID: 'no',
    SystemCallFilter: ['@system-service', '~@privileged @resources', '@chown'],
    IPAddressDeny: 'any',
    ProcSubset: 'pid',
  },
})}`;

const WITNESS = `[Unit]
Description=Sealgate: the witness of a cluster, in the place of a gateway
Documentation=man:sealgate(1)
PartOf=sealgate.service
Requires=sealgate-rights.service sealgate-etcd.socket
After=network-online.target sealgate-rights.service sealgate-etcd.socket
ConditionPathExists=${WITNESS_MARK}
StartLimitIntervalSec=0

[Service]
User=sealgate-ledger
Environment=${UNIT_VARIABLE}=witness
ExecStart=/usr/bin/sealgate witness start
SyslogIdentifier=sealgate-witness
Restart=always
RestartSec=2
WorkingDirectory=${PACKAGE_DATA}
${sandbox({})}`;

export const GATEWAY_UNITS: Readonly<Record<string, string>> = {
  'sealgate.service': GATEWAY,
  'sealgate-rights.service': RIGHTS,
  'sealgate-witness.service': WITNESS,
};
