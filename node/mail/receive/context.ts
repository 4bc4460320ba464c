/** What all sessions of the receiving process share. */

import type { SecondCopy } from '#node/cluster/shadow/second-copy.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { SpoolWriter } from '#node/storage/spool/spool-writer.ts';
import type { Journal } from '#node/storage/trace/journal.ts';
import type { Checkpoints } from './checkpoints.ts';
import type { CloudPeer } from './cloud/cloud-servers.ts';
import type { ReportUnverified } from './cloud/unverified-connections.ts';
import type { DnsChecker } from './connection-policy/dns-checks.ts';
import type { PolicySource } from './connection-policy/policy-file.ts';
import type { RateLimiter } from './connection-policy/rate-limiter.ts';
import type { DeviceAccess } from './devices/device-access.ts';
import type { EtrnHandler } from './etrn.ts';
import type { RecipientPolicy } from './recipient-policy.ts';
import type { RecipientVerifier } from './recipient-verification.ts';

export interface ReceiveContext {
  /** With the limits that stand in the log: ask for them each time. */
  readonly settings: Settings;
  readonly spool: SpoolWriter;
  readonly secondCopy: SecondCopy;
  readonly journal: Journal;
  readonly log: Log;
  readonly recipients: RecipientPolicy;
  readonly verifier: RecipientVerifier;
  readonly deviceAccess: DeviceAccess;
  readonly checkpoints: Checkpoints;
  readonly etrn: EtrnHandler;
  /** True: somebody is known who proves by a TLS certificate that he is inside. */
  wantsCertificates(): boolean;
  readonly policy: PolicySource;
  readonly rates: RateLimiter;
  readonly dns: DnsChecker;
  /** Mail servers of ours in clouds. */
  cloudPeers(): readonly CloudPeer[];
  readonly reportUnverified: ReportUnverified;
  isStopping(): boolean;
  /** False while the run level is not `running`: a message that is coming in is finished, no other begins. */
  acceptsMail(): boolean;
}
