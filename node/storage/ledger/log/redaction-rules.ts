/** What a redaction must not change: who may sign the log, its format, and which operator or gateway did something. */
import type { RedactedContent } from '#consensus/event-log.ts';
import { CLUSTER_STREAM } from '#domain/cluster/cluster.ts';
import { LOG_FORMAT_STREAM } from '#domain/kernel/log-format.ts';

const PERMANENT_STREAMS: readonly string[] = [CLUSTER_STREAM, LOG_FORMAT_STREAM];
const USER_ACTOR = /^(partner|sender)\//;

export function assertRedactionAllowed(before: RedactedContent, after: RedactedContent): void {
  for (const { stream, actor } of [before, after]) {
    if (PERMANENT_STREAMS.includes(stream)) throw new TypeError(`stream ${stream} cannot be redacted`);
    if (before.actor !== after.actor && !USER_ACTOR.test(actor))
      throw new TypeError(`the actor of event ${before.position} cannot be redacted`);
  }
}
