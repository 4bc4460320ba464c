/** `sealgate.service`, which the administrator starts and stops, and the two units that start and stop with it. */
import { PACKAGE_DATA, UNIT_VARIABLE } from '#node/platform/runtime/unit.ts';
import { SOCKET_UNITS, SUPERVISED_UNITS } from './process-units.ts';
import { renderSandbox } from './sandbox.ts';

const WITNESS_MARKER = `${PACKAGE_DATA}/cluster/witness.key`;
const SOCKETS = [...SOCKET_UNITS, 'sealgate-address.socket'].join(' ');

const GATEWAY_UNIT = `[Unit]
Description=Sealgate email encryption gateway
Documentation=man:sealgate(1)
Wants=network-online.target sealgate-witness.service
Requires=sealgate-rights.service
Wants=${SOCKETS}
After=network-online.target sealgate-rights.service ${SOCKETS}
ConditionPathExists=!${WITNESS_MARKER}
StartLimitIntervalSec=0

[Service]
# The supervisor. It starts and stops the gateway's processes, each of which is a separate service.
User=sealgate
Environment=${UNIT_VARIABLE}=start
ExecStart=/usr/bin/sealgate start
# It reports readiness with systemd-notify once the processes are up or have failed, and extends the timeout until then.
Type=notify
NotifyAccess=all
TimeoutStartSec=150
# Restarting does not fix invalid settings.
RestartPreventExitStatus=2
# After a crash, no gateway process may still be running while root sets file permissions.
ExecStopPost=-+/bin/sh -c 'systemctl kill --signal=KILL ${SUPERVISED_UNITS.join(' ')} 2>/dev/null'
Restart=always
RestartSec=2
# Let active sessions and deliveries finish; the gateway then stops whatever remains.
KillMode=mixed
TimeoutStopSec=150
WorkingDirectory=${PACKAGE_DATA}
RuntimeDirectory=sealgate
RuntimeDirectoryMode=0750
# It must be able to see and kill a hung process. Network access is for remote syslog.
${renderSandbox({
  network: true,
  writablePath: '-/etc/sealgate',
  overrides: { AmbientCapabilities: 'CAP_KILL', CapabilityBoundingSet: 'CAP_KILL', ProtectProc: 'default' },
})}
[Install]
WantedBy=multi-user.target
`;

const PERMISSIONS_UNIT = `[Unit]
Description=Sealgate: file ownership and ACLs
Documentation=man:sealgate(1)
PartOf=sealgate.service
RequiresMountsFor=${PACKAGE_DATA}

[Service]
# Runs as root, but can only write to the gateway's two folders.
Type=oneshot
RemainAfterExit=yes
ExecStartPre=+/usr/bin/mkdir -p -m 0700 ${PACKAGE_DATA}
ExecStart=/usr/bin/sealgate rights
SyslogIdentifier=sealgate-rights
${renderSandbox({
  symlinks: true,
  overrides: {
    ReadWritePaths: `-${PACKAGE_DATA} /etc/sealgate`,
    CapabilityBoundingSet: 'CAP_CHOWN CAP_DAC_OVERRIDE CAP_FOWNER CAP_FSETID',
    RestrictSUIDSGID: 'no',
    SystemCallFilter: ['@system-service', '~@privileged @resources', '@chown'],
    IPAddressDeny: 'any',
    ProcSubset: 'pid',
  },
})}`;

const WITNESS_UNIT = `[Unit]
Description=Sealgate: cluster witness (runs instead of a gateway)
Documentation=man:sealgate(1)
PartOf=sealgate.service
Requires=sealgate-rights.service sealgate-etcd.socket
After=network-online.target sealgate-rights.service sealgate-etcd.socket
ConditionPathExists=${WITNESS_MARKER}
StartLimitIntervalSec=0

[Service]
User=sealgate-ledger
Environment=${UNIT_VARIABLE}=witness
ExecStart=/usr/bin/sealgate witness start
SyslogIdentifier=sealgate-witness
Restart=always
RestartSec=2
WorkingDirectory=${PACKAGE_DATA}
${renderSandbox({})}`;

export const GATEWAY_UNITS: Readonly<Record<string, string>> = {
  'sealgate.service': GATEWAY_UNIT,
  'sealgate-rights.service': PERMISSIONS_UNIT,
  'sealgate-witness.service': WITNESS_UNIT,
};
