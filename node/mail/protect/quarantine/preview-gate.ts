/**
 * Decides whether `web` gets the content of a quarantined message. It does only while previews are enabled, and once for each
 * recent HeldMailPreviewed event that names this message and gives a reason. A compromised `web` therefore cannot read mail
 * without a record.
 */

import { previewSetting } from '#domain/admin/settings/log-settings.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import { type MessageActed, messageActionsDecider, messageStream } from '#domain/mail/message-actions.ts';
import type { PreviewRequest } from '#node/mail/protect/port/port.ts';
import { eventId, loadSetting } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { extractSpoolId } from '#node/storage/spool/spool-id.ts';

/** `web` on this gateway records the event immediately before its call. */
const WINDOW_MS = 60_000;

/** Rejects with the code `not-allowed`. */
export type PreviewGate = (request: PreviewRequest) => Promise<void>;

const notAllowed = (message: string): Error => Object.assign(new Error(message), { code: 'not-allowed' });

export function createPreviewGate(ledger: Pick<LedgerPort, 'readStream'>, nowMs: () => number): PreviewGate {
  /** The time of each event that has been used, by its ID. */
  const used = new Map<string, number>();
  const startedMs = nowMs();
  const isRecent = (atMs: number): boolean => Math.abs(nowMs() - atMs) <= WINDOW_MS;
  // An earlier process may have used an event from just before the start.
  const isUnused = (id: string, atMs: number): boolean =>
    !used.has(id) && (atMs >= startedMs || nowMs() < startedMs);

  return async ({ holdId, requestId }) => {
    if (!(await loadSetting(ledger, previewSetting))) throw notAllowed('previews are turned off');
    const id = eventId(requestId, 0);
    const events = await ledger.readStream(messageStream(extractSpoolId(holdId) ?? holdId));
    const stored = events.find((event) => event.id === id && event.kind === 'HeldMailPreviewed');
    const action = stored?.reason.trim() ? decodeEvent<MessageActed>(messageActionsDecider, stored) : null;
    if (!action || action.part !== holdId || !isRecent(action.at) || !isUnused(id, action.at))
      throw notAllowed('this preview has not been recorded in the audit log');
    for (const [usedId, atMs] of used) if (nowMs() - atMs > WINDOW_MS) used.delete(usedId);
    used.set(id, action.at);
  };
}
