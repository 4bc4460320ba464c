/** Requests the time stamps for the S/MIME signatures of one message. */

import type { PlannedMail } from '#domain/mail/stages.ts';
import type { TimeStampRequirement } from '#domain/policy/planning/plan.ts';
import { type Reason, reason } from '#domain/policy/reasons.ts';
import type { SignRequest } from '#node/formats/crypto/cms/sign.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';

/** Defers the message (node/mail/workers/fault.ts). */
class TimeStampPendingError extends Error {
  readonly code = 'no-time-stamp-yet';
}

/** A required time stamp was not obtained within the waiting period, so the message bounces. */
export class NoTimeStampError extends Error {}

export interface SignatureStamper {
  readonly stamp: NonNullable<SignRequest['requestTimeStamp']>;
  /** For the trace, after signing: why there is no time stamp. */
  readonly note: () => Reason | null;
}

export function createSignatureStamper(
  message: PlannedMail,
  requirement: TimeStampRequirement,
  ports: Pick<PipelinePorts, 'callMain'>,
): SignatureStamper {
  let missingReason: string | null = null;
  return {
    async stamp(signature) {
      const { receivedAtMs } = message.header.session;
      const response = await ports.callMain('timeStamp', { signature, receivedAtMs });
      if (response.token !== null) return response.token;
      if (requirement === 'required') {
        const detail = `no time stamp yet: ${response.reason}`;
        throw response.isLate ? new NoTimeStampError(detail) : new TimeStampPendingError(detail);
      }
      missingReason = response.reason;
      return null;
    },
    note: () => (missingReason === null ? null : reason('step.timestampMissing', { cause: missingReason })),
  };
}
