/**
 * Builds an etcd member's command line for a given etcd version. Pure.
 *
 * It never uses `--force-new-cluster` (only read-only scratch copies do), a restored snapshot or `--unsafe-no-fsync`.
 */
import type { EtcdVersion } from './version-rules.ts';

export interface MemberAddress {
  /** Unique in the cluster: host and 8 hexadecimal digits. */
  readonly name: string;
  /** `https://host:port`, as advertised to the other members. */
  readonly peerUrl: string;
}

/** Paths of PEM files. etcd rereads them for each connection. */
export interface MemberFiles {
  /** The CA for client certificates. */
  readonly clientCa: string;
  /** Presented to clients. It has no common name, which would grant that user's rights to anyone holding it. */
  readonly serverCertificate: string;
  readonly serverKey: string;
  /** The CA for member certificates. It must differ from the client CA. */
  readonly peerCa: string;
  readonly peerCertificate: string;
  readonly peerKey: string;
}

export interface MemberStartOptions {
  readonly self: MemberAddress;
  /** All members, including this one. */
  readonly members: readonly MemberAddress[];
  /** `existing` if the member has been added as a learner. */
  readonly state: 'new' | 'existing';
  /** Identifies the cluster and its generation, so that members of different ones never mix. */
  readonly token: string;
  readonly dataFolder: string;
  /** `https://address:port` to listen on. */
  readonly listenPeer: string;
  readonly listenClient: string;
  /** `https://host:port`, as advertised to clients. */
  readonly clientUrl: string;
  readonly files: MemberFiles;
  /** At least the round-trip time to the farthest member. */
  readonly heartbeatMs: number;
  readonly quotaBytes: number;
  /** Compares the members' data periodically and stops all writes on a mismatch. */
  readonly corruptCheck: boolean;
}

/** etcd's default and recommendation. */
const ELECTION_HEARTBEATS = 10;
export const SNAPSHOT_COUNT = 10_000; // The default of 3.6. The earlier 100,000 keeps several hundred MB in memory.
const COMPACTION_RETENTION = '10m'; // A watch that falls further behind must restart.
const CORRUPT_CHECK_INTERVAL = '6h';
const MEMBER_NAME_PATTERN = /^[A-Za-z0-9][A-Za-z0-9.-]{0,80}$/;

export function buildCommandLine(version: EtcdVersion, options: MemberStartOptions): string[] {
  const { self, members, files } = options;
  for (const { name } of [self, ...members])
    if (!MEMBER_NAME_PATTERN.test(name)) throw new RangeError(`invalid member name: ${JSON.stringify(name)}`);
  return [
    ...option('name', self.name),
    ...option('data-dir', options.dataFolder),
    ...option('initial-cluster', members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',')),
    ...option('initial-cluster-state', options.state),
    ...option('initial-cluster-token', options.token),
    ...option('listen-peer-urls', options.listenPeer),
    ...option('initial-advertise-peer-urls', self.peerUrl),
    ...option('listen-client-urls', options.listenClient),
    ...option('advertise-client-urls', options.clientUrl),
    '--client-cert-auth',
    ...option('trusted-ca-file', files.clientCa),
    ...option('cert-file', files.serverCertificate),
    ...option('key-file', files.serverKey),
    '--peer-client-cert-auth',
    ...option('peer-trusted-ca-file', files.peerCa),
    ...option('peer-cert-file', files.peerCertificate),
    ...option('peer-key-file', files.peerKey),
    '--pre-vote',
    '--strict-reconfig-check',
    ...option('heartbeat-interval', String(options.heartbeatMs)),
    ...option('election-timeout', String(options.heartbeatMs * ELECTION_HEARTBEATS)),
    ...option('snapshot-count', String(SNAPSHOT_COUNT)),
    ...option('max-wals', '1'), // Old segments may hold erased data. etcd still keeps all that it needs to start.
    ...option('quota-backend-bytes', String(options.quotaBytes)),
    ...option('auto-compaction-mode', 'periodic'),
    ...option('auto-compaction-retention', COMPACTION_RETENTION),
    '--enable-grpc-gateway=false',
    ...option('logger', 'zap'),
    ...option('log-outputs', 'stderr'),
    ...versionSpecificFlags(version, options.corruptCheck),
  ];
}

const option = (name: string, value: string): string[] => [`--${name}`, value];

/** 3.6 renamed the experimental flags and 3.7 dropped the old names. `--enable-v2` exists only up to 3.5. */
function versionSpecificFlags({ minor }: EtcdVersion, corruptCheck: boolean): string[] {
  const experimental = minor < 6 ? 'experimental-' : '';
  return [
    ...(minor < 6 ? ['--enable-v2=false'] : []),
    // The peer CA issues only member certificates, and behind NAT a member's source address does not match its name.
    `--${experimental}peer-skip-client-san-verification`,
    ...(corruptCheck ? option(`${experimental}corrupt-check-time`, CORRUPT_CHECK_INTERVAL) : []),
  ];
}

/** Inherits nothing from the gateway's environment, because `ETCD_…` variables act as flags. */
export function startEnvironment({ minor }: EtcdVersion, architecture: string): Record<string, string> {
  // 3.4 starts on architectures other than amd64 only with this override.
  return minor < 5 && architecture !== 'x64' ? { ETCD_UNSUPPORTED_ARCH: architecture } : {};
}
