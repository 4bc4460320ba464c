/** What the stages get for one spooled message. */

import type { MailAuthentication } from '#node/mail/dkim/mail-authentication.ts';
import type { PolicySnapshot, RequestFacts } from './contracts/facts.ts';
import type { PipelinePorts, SpooledJob } from './contracts/ports.ts';

export interface JobContext {
  readonly job: SpooledJob;
  /** Another gateway has had the message before. */
  readonly isAdopted: boolean;
  readonly ports: PipelinePorts;
  readonly requestFacts: RequestFacts<PolicySnapshot>;
  readonly authentication: MailAuthentication;
}
