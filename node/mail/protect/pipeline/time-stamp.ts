/**
 * The time stamp of a signature that is being made. Where the rule demands one and none can be had, the mail waits in the
 * spool, and goes back to its sender when that takes too long.
 */
import type { PlannedMail } from '#domain/mail/line.ts';
import type { TimeStampDemand } from '#domain/policy/plan.ts';
import type { SignRequest } from '#node/formats/crypto/cms/sign.ts';
import type { LinePorts } from './line-ports.ts';

/** The mail waits (node/mail/protect/fault.ts). */
class NoTimeStampYet extends Error {
  readonly code = 'no-time-stamp-yet';
}

/** It has waited long enough. */
export class NoTimeStamp extends Error {}

export interface SignatureStamper {
  readonly stamp: NonNullable<SignRequest['stamp']>;
  /** For the trace, once a signature is made: why it went without. */
  readonly note: () => { readonly note?: string };
}

export function signatureStamper(
  mail: PlannedMail,
  demand: TimeStampDemand,
  ports: Pick<LinePorts, 'ask'>,
): SignatureStamper {
  let without: string | null = null;
  return {
    async stamp(signature) {
      const { receivedAtMs } = mail.header.session;
      const answer = await ports.ask('timeStamp', { signature, receivedAtMs });
      if (answer.token !== null) return answer.token;
      if (demand === 'required') {
        throw new (answer.isLate ? NoTimeStamp : NoTimeStampYet)(`no time stamp yet: ${answer.why}`);
      }
      without = answer.why;
      return null;
    },
    note: () => (without === null ? {} : { note: `signed without a time stamp: ${without}` }),
  };
}
