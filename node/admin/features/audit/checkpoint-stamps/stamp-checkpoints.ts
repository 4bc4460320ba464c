/**
 * Time-stamps the head of the event log, on one gateway of the cluster, when there are new events and the latest stamp
 * is old enough. Stamps and their failures do not count as new events, so an idle gateway writes nothing.
 */

import { randomUUID } from 'node:crypto';
import {
  STAMPS_STREAM,
  type StampCommand,
  stampedText,
  stampsDecider,
} from '#domain/admin/audit/checkpoint-stamp.ts';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { awaitReadModels, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { requestTimeStamp, type TimeStampPorts } from '#node/pki/time-stamps/time-stamp-client.ts';
import { appendWithRetry, errorCode, toNewEvent } from '#node/storage/ledger/execute.ts';

const RETRY_MS = MINUTE_MS; // Delay after a failure.

type StampingDeps = ServiceDeps & Omit<TimeStampPorts, 'keys'>;
type Stamps = ServiceDeps['models']['checkpointStamps']['stamps'];

export function createCheckpointStampJob(
  deps: StampingDeps,
  isLeader: () => Promise<boolean>,
): () => Promise<void> {
  const { ledger, models, nowMs } = deps;
  let lastAttempt = { atMs: Number.NEGATIVE_INFINITY, servers: models.timeStamps.servers };
  return async () => {
    const { everyMinutes, stamps, hasUnstamped } = models.checkpointStamps;
    const { servers } = models.timeStamps;
    if (everyMinutes === null || !hasUnstamped) return;
    // Use the absolute difference, so that a clock set backwards does not stall the job.
    const isRecent = (atMs: number, withinMs: number): boolean => Math.abs(nowMs() - atMs) < withinMs;
    if (stamps.last && isRecent(stamps.last.at, everyMinutes * MINUTE_MS)) return;
    if (servers === lastAttempt.servers && isRecent(lastAttempt.atMs, RETRY_MS)) return;
    if (!(await ledger.status()).writable || !(await isLeader())) return;
    lastAttempt = { atMs: nowMs(), servers };
    await recordStamp(deps, await stampHead(deps), stamps);
  };
}

/** Tries the servers in order until one succeeds. */
async function stampHead(deps: StampingDeps): Promise<StampCommand> {
  const [{ clusterId }, { position, hash }] = await Promise.all([deps.ledger.identity(), deps.ledger.head()]);
  const head = { position: String(position), hash: Buffer.from(hash).toString('hex') };
  const failures: string[] = [];
  for (const server of deps.models.timeStamps.servers) {
    const result = await requestTimeStamp(deps, server, Buffer.from(stampedText(clusterId, head))).catch(
      (error: Error) => ({ kind: 'failed', reason: error.message }) as const,
    );
    if (result.kind === 'stamped') {
      const stamp = { ...head, token: toBase64Url(result.token), authority: result.authority };
      return { type: 'RecordCheckpointStamp', ...stamp, at: deps.nowMs() };
    }
    failures.push(`${new URL(server.url).host}: ${result.reason}`);
  }
  const reason = failures.join('; ') || 'there is no time stamp server';
  return { type: 'RecordCheckpointStampFailure', reason, at: deps.nowMs() };
}

/** Decides from the read model, because the stream is long and its events are large. */
async function recordStamp(deps: StampingDeps, command: StampCommand, stamps: Stamps): Promise<void> {
  const decision = stampsDecider.decide(command, stamps);
  const [event] = decision.kind === 'accepted' ? decision.events : [];
  if (!event) return;
  const meta = { requestId: randomUUID(), actor: `node/${deps.settings.node}`, reason: '', atMs: event.at };
  const draft = toNewEvent(stampsDecider, STAMPS_STREAM, event, meta, 0);
  const expected = { stream: STAMPS_STREAM, version: stamps.version };
  await appendWithRetry(deps.ledger, [draft], expected).catch((error) => {
    if (errorCode(error) !== 'version-conflict') throw error; // A conflict means another gateway was first.
  });
  await awaitReadModels(deps);
}
