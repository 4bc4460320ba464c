/** What all sessions of the receiving process share. */

import type { SecondCopy } from '#node/cluster/shadow/second-copy.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { SpoolWriter } from '#node/storage/spool/spool-writer.ts';
import type { Journal } from '#node/storage/trace/journal.ts';
import type { Checkpoints } from './checkpoints.ts';
import type { CloudPeer } from './cloud/cloud-servers.ts';
import type { TellDoubt } from './cloud/unverified-connections.ts';
import type { DnsQuestions } from './connection-policy/dns-checks.ts';
import type { Door } from './connection-policy/policy-file.ts';
import type { PeerRates } from './connection-policy/rate-limiter.ts';
import type { Inside } from './devices/device-access.ts';
import type { StartQueue } from './etrn.ts';
import type { RecipientPolicy } from './recipient-policy.ts';
import type { MailServerQuestion } from './recipient-verification.ts';

export interface ReceiveContext {
  /** With the limits that stand in the log: ask for them each time. */
  readonly settings: Settings;
  readonly spool: SpoolWriter;
  readonly secondCopy: SecondCopy;
  readonly journal: Journal;
  readonly log: Log;
  readonly recipients: RecipientPolicy;
  readonly mailServer: MailServerQuestion;
  readonly inside: Inside;
  readonly checkpoints: Checkpoints;
  readonly startQueue: StartQueue;
  /** True: somebody is known who proves by a TLS certificate that he is inside. */
  wantsCertificates(): boolean;
  readonly door: Door;
  readonly rates: PeerRates;
  readonly dns: DnsQuestions;
  /** Mail servers of ours in clouds. */
  cloudPeers(): readonly CloudPeer[];
  readonly tellDoubt: TellDoubt;
  isStopping(): boolean;
  /** False while the run level is not `running`: a message that is coming in is finished, no other begins. */
  takesMail(): boolean;
}
