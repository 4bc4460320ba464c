/** Queues the notices, alerts and bounces that the previous gateway wrote but did not deliver, unchanged. */

import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import { directClaim } from '#domain/mail/author.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import { addLoopMarks } from '#node/mail/pipeline/enqueue/cloud-marks.ts';
import { listUnsentNotices } from './sealed-outcome.ts';

/** Returns the queue ids of the notices. */
export async function queueUnsentNotices(header: SpoolHeader, ports: PipelinePorts): Promise<string[]> {
  const notices = listUnsentNotices(header, ports.progressEntries);
  if (notices.length === 0) return [];
  const { zone, listener, cloud, receivedAtMs } = header.session;
  const facts = await ports.callMain('facts', {
    sender: header.envelope.sender,
    claim: directClaim(null),
    zone,
    listener,
    cloud,
    receivedAtMs,
    recipients: [],
    cachedRuleSets: [],
  });
  await ports.queue.write(await addLoopMarks(notices, facts.cloud, ports.keys));
  return notices.map((notice) => notice.header.queueId);
}
