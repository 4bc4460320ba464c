/** Routes a message that is to be decided here: to a bounce that an operator asked for, to the decrypt service, or to the pipeline. */

import { addressKey } from '#domain/formats/address/address.ts';
import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import type { ReceivedMessage } from '#domain/mail/stages.ts';
import {
  combineResults,
  type PipelineResult,
  withoutDecision,
} from '#node/mail/pipeline/contracts/result.ts';
import { bounceManually } from '#node/mail/pipeline/enqueue/manual-bounce.ts';
import type { JobContext } from '#node/mail/pipeline/job-context.ts';
import { prepareDecryptReply } from '#node/mail/pipeline/later/decrypt-request.ts';
import { parseMail } from '#node/mail/pipeline/parse/parse.ts';
import { runPipeline } from '#node/mail/pipeline/pipeline.ts';

/** Separates the decrypt address from the other recipients, who get the message as usual. */
export async function routeMessage(received: ReceivedMessage, context: JobContext): Promise<PipelineResult> {
  const { header } = received;
  const { job, ports, requestFacts } = context;
  if (header.sendBack) return withoutDecision(await bounceManually(received, header.sendBack, ports));
  const { decryptAddress } = ports.settings;
  const { requested = [], others = [] } = Object.groupBy(header.envelope.recipients, ({ address }) =>
    decryptAddress && addressKey(address) === addressKey(decryptAddress) ? 'requested' : 'others',
  );
  const parsed = requested.length > 0 ? parseMail(received) : null;
  if (parsed?.kind !== 'continue') return runPipeline(received, context);
  const withEnvelopeRecipients = (recipients: typeof others): SpoolHeader => ({
    ...header,
    envelope: { ...header.envelope, recipients },
  });
  // Either part may have to wait, so neither is queued until both are ready.
  const enqueueReply = await prepareDecryptReply(
    { ...parsed.value, header: withEnvelopeRecipients(requested) },
    requestFacts,
    ports,
  );
  const rest =
    others.length > 0
      ? [await runPipeline({ ...received, header: withEnvelopeRecipients(others) }, context)]
      : [];
  return combineResults([...rest, withoutDecision(await enqueueReply(job.isRetry ?? false))]);
}
