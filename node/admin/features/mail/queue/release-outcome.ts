/** Waits until a quarantined message has been processed again, and finds out where it went. */
import { setTimeout as sleep } from 'node:timers/promises';
import { RECALLED_EARLY_REASON } from '#domain/partners/webmail/recall-command.ts';
import { isDiscardedBySender } from '#node/history/traces/model/explain-outcome.ts';
import { failureCause } from '#node/history/traces/model/trace-model.ts';
import type { LocalTraces } from '#node/history/traces/queries/local-traces.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { isBeingReleased } from '#node/storage/spool/quarantine-folder.ts';
import type { QuarantinedMessage } from './quarantine-store.ts';
import { findQuarantineRow, listQuarantineRows } from './quarantined-messages.ts';
import type { QuarantineRow, ReleaseOutcome } from './queue-types.ts';

const TIMEOUT_MS = 7000; // Shorter than another gateway's timeout for this request.
const POLL_MS = 100;

/** The pipeline's results for a recipient, least favourable first. */
const OUTCOME_BY_RESULT = [
  ['deleted', 'deleted'],
  ['back-to-sender', 'bounced'],
  ['delivered', 'queued'],
] as const;

interface OutcomePorts {
  readonly layout: Layout;
  readonly traces: Pick<LocalTraces, 'handleQuery'>;
}

export async function awaitReleaseOutcome(
  ports: OutcomePorts,
  message: QuarantinedMessage,
  requestedAtMs: number,
  timeoutMs = TIMEOUT_MS,
): Promise<ReleaseOutcome> {
  const deadlineMs = performance.now() + timeoutMs;
  while (performance.now() < deadlineMs) {
    await sleep(POLL_MS);
    if (isBeingReleased(ports.layout, message.id)) continue;
    const outcome = await findOutcome(ports, message, requestedAtMs);
    if (outcome !== null) return outcome;
  }
  return { end: 'pending', rule: null, why: '' };
}

/** Returns null while the trace does not have the new decision. */
async function findOutcome(
  { layout, traces }: OutcomePorts,
  { id: holdId, spoolId, recipients }: QuarantinedMessage,
  requestedAtMs: number,
): Promise<ReleaseOutcome | null> {
  const addresses = new Set(recipients);
  const toQuarantinedOutcome = ({ rule, reason }: QuarantineRow): ReleaseOutcome => ({
    end: 'quarantined',
    rule,
    why: reason,
  });
  const requarantined = findQuarantineRow(layout, holdId);
  if (requarantined) return toQuarantinedOutcome(requarantined);

  const { sources } = await traces.handleQuery({ ask: 'parts', spoolIds: [spoolId] });
  const decision = sources.find((source) => source.of === null)?.mails[0]?.parts.decided;
  const results = decision?.recipients.filter(
    ({ recipient, atMs = decision.atMs }) => addresses.has(recipient) && atMs >= requestedAtMs,
  );
  if (results?.some(({ end }) => end === 'hold')) {
    const quarantinedPart = listQuarantineRows(layout).find(
      (row) => row.spoolId === spoolId && row.recipients.some((to) => addresses.has(to)),
    );
    return quarantinedPart ? toQuarantinedOutcome(quarantinedPart) : null;
  }
  for (const [traced, end] of OUTCOME_BY_RESULT) {
    const result = results?.find((item) => item.end === traced);
    if (!result) continue;
    // The rule would only have protected the message.
    if (result.reasons.includes(RECALLED_EARLY_REASON))
      return { end, rule: null, why: RECALLED_EARLY_REASON };
    if (isDiscardedBySender(result)) return { end, rule: null, why: 'discarded-by-sender' };
    return { end, rule: result.rule, why: end === 'queued' ? '' : failureCause(result) };
  }
  return null;
}
