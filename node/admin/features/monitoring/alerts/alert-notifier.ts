/** Sends notices and incidents to the alert channels, and backs off while a channel fails. */

import type { AlertChannel } from '#domain/admin/operators/alert-channels.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { IncidentTracker } from '#node/admin/features/monitoring/incidents/incident-tracker.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { type AlertMessage, toAlertMessage, toIncidentMessage } from './alert-messages.ts';
import { channelProblem, createAlertSenders, type SenderDeps } from './alert-senders.ts';
import { type AlertNotice, markNotified } from './alert-state.ts';

const BATCH_SIZE = 12; // Fits the size limit of `fetch` even with the longest texts. The rest follows on the next poll.
const RETRY_MS_MAX = 15 * MINUTE_MS; // The retry delay equals the time since the first failure, so it doubles up to this limit.

export interface NotifierDeps extends SenderDeps {
  readonly log: Log;
  readonly incidents: Pick<IncidentTracker, 'listDue' | 'markSent'>;
}

/** A channel's delivery state on this gateway since `web` started. */
export interface ChannelHealth {
  readonly sentAtMs: number | null;
  readonly failure: { readonly sinceMs: number; readonly lastMs: number; readonly problem: string } | null;
}

export function createNotifier(deps: NotifierDeps) {
  const { settings, nowMs, incidents } = deps;
  const senders = createAlertSenders(deps);
  const { health, recordAttempt } = createHealthTracker(deps);
  /** Channels whose last failure concerned an incident. Their next alert is sent without waiting for the retry delay. */
  const failedOnIncident = new WeakSet<AlertChannel>();

  async function attempt(channel: AlertChannel, messages: readonly AlertMessage[]): Promise<string | null> {
    const configProblem = channelProblem(deps, channel);
    if (configProblem !== null) return configProblem;
    const problem = await senders.send(channel, messages).then(() => null, errorText);
    recordAttempt(channel, problem);
    return problem;
  }

  function isRetryDue(channel: AlertChannel): boolean {
    const { failure } = health(channel);
    // Queueing an email puts no load on another server, so it is retried on every poll.
    if (failure === null || channel.kind === 'mail') return true;
    return nowMs() >= failure.lastMs + Math.min(failure.lastMs - failure.sinceMs, RETRY_MS_MAX);
  }

  /** Incidents are sent separately, so that a receiver that rejects their event still gets every alert at once. */
  async function notify(channel: AlertChannel, due: readonly AlertNotice[]): Promise<void> {
    if (due.length > 0) {
      if (!isRetryDue(channel) && !failedOnIncident.has(channel)) return;
      failedOnIncident.delete(channel);
      const notices = due.slice(0, BATCH_SIZE);
      const messages = notices.map(({ event, record }) => toAlertMessage(event, record, settings));
      if ((await attempt(channel, messages)) !== null) return;
      markNotified(notices, channel.name, nowMs());
    }
    const dueIncidents = incidents.listDue(channel.name).slice(0, BATCH_SIZE);
    if (dueIncidents.length === 0 || !isRetryDue(channel)) return;
    const messages = dueIncidents.map((incident) => toIncidentMessage(incident, settings));
    if ((await attempt(channel, messages)) === null) await incidents.markSent(dueIncidents, channel.name);
    else failedOnIncident.add(channel);
  }

  return {
    notify,
    attempt,
    health,
    prepare: (channels: readonly AlertChannel[]) => senders.prepare(channels),
  };
}

/** Keyed by the read model's channel object, so editing a channel resets its state. */
function createHealthTracker(deps: NotifierDeps) {
  const { log, nowMs } = deps;
  const lastResults = new WeakMap<AlertChannel, ChannelHealth>();
  const blockedSince = new WeakMap<AlertChannel, number>();
  const lastResult = (channel: AlertChannel): ChannelHealth =>
    lastResults.get(channel) ?? { sentAtMs: null, failure: null };
  return {
    /** A configuration problem counts from when it is first seen, not from the first alert that it blocks. */
    health(channel: AlertChannel): ChannelHealth {
      const problem = channelProblem(deps, channel);
      if (problem === null) {
        blockedSince.delete(channel);
        return lastResult(channel);
      }
      const sinceMs = blockedSince.get(channel) ?? nowMs();
      blockedSince.set(channel, sinceMs);
      return { ...lastResult(channel), failure: { sinceMs, lastMs: sinceMs, problem } };
    },
    /** Records the result of a delivery attempt. */
    recordAttempt(channel: AlertChannel, problem: string | null): void {
      const { sentAtMs, failure } = lastResult(channel);
      const lastMs = nowMs();
      if (problem === null) {
        lastResults.set(channel, { sentAtMs: lastMs, failure: null });
        return;
      }
      lastResults.set(channel, {
        sentAtMs,
        failure: { sinceMs: failure?.sinceMs ?? lastMs, lastMs, problem },
      });
      if (problem !== failure?.problem) log.warn({ channel: channel.name, problem }, 'cannot send alerts');
    },
  };
}

const errorText = (error: Error & { code?: string }): string =>
  error.message || (error.code ?? 'no connection');
