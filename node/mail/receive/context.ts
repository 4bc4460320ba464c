/** What all sessions of the receiving process share. */

import type { SecondCopy } from '#node/cluster/shadow/second-copy.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { SpoolWriter } from '#node/storage/spool/spool-writer.ts';
import type { Journal } from '#node/storage/trace/journal.ts';
import type { MailServerQuestion } from './ask-mail-server.ts';
import type { Checkpoints } from './checkpoints.ts';
import type { CloudPeer } from './cloud/cloud-servers.ts';
import type { TellDoubt } from './cloud/doubts.ts';
import type { DnsQuestions } from './door/dns-questions.ts';
import type { PeerRates } from './door/peer-rates.ts';
import type { Door } from './door/told-door.ts';
import type { Inside } from './inside/inside.ts';
import type { RecipientPolicy } from './recipient-policy.ts';
import type { StartQueue } from './start-queue.ts';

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
