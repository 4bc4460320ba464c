/** Reads alert channels from the read models and changes them through their decider. */

import {
  ALERT_CHANNELS_STREAM,
  type AlertChannel,
  alertChannelsDecider,
} from '#domain/admin/operators/alert-channels.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { type Alert, type AlertSource, createAlert } from '#node/admin/server/api/alert-source.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import { readSyslogProblem } from '#node/platform/syslog/forward-log.ts';
import { getAdminUiUrl } from './alert-messages.ts';
import type { AlertMonitor } from './alert-monitor.ts';
import type { ChannelHealth } from './alert-notifier.ts';
import type { AlertRecord } from './alert-state.ts';
import { type ChannelRequest, resolveDestination } from './channel-destination.ts';

export type ChannelRow = Omit<AlertChannel, 'sealed'> & ChannelHealth;

export type PastAlert = AlertRecord['alarm'] &
  Pick<AlertRecord, 'sinceMs' | 'endedAtMs'> & {
    /** It was over when it was reported. */
    readonly isIncident?: boolean;
  };

export interface AlertsDeps extends ServiceDeps {
  readonly alertMonitor: AlertMonitor;
}

export function createAlertsService(deps: AlertsDeps) {
  const { models, alertMonitor } = deps;
  function requireChannel(name: string): AlertChannel {
    const channel = models.alertChannels.all().find((item) => item.name === name);
    if (channel) return channel;
    throw new AdminRefusal('unknown', 'alerts.noChannel');
  }
  return {
    channels: async (): Promise<readonly ChannelRow[]> =>
      models.alertChannels.all().map((channel) => {
        const { name, kind, target, least } = channel;
        // Delivery results are not in the event log.
        const health = deps.pastView ? { sentAtMs: null, failure: null } : alertMonitor.health(channel);
        return { name, kind, target, least, ...health };
      }),
    /** The address of the admin UI that links in alerts lead to. */
    pageUrl: async (): Promise<{ readonly url: string }> => ({ url: getAdminUiUrl(deps.settings) }),
    /** Adds the channel, or updates the one with this name. */
    async setChannel(request: ChannelRequest, actor: Actor) {
      const { name, kind, least } = request;
      const destination = await resolveDestination(deps, request).catch(throwRefusal);
      const channel = { name, kind, least, target: destination.target, sealed: destination.sealed };
      const command = { type: 'SetAlertChannel', channel } as const;
      await perform(deps, alertChannelsDecider, ALERT_CHANNELS_STREAM, command, actor);
    },
    async removeChannel(request: { name: string }, actor: Actor) {
      const command = { type: 'RemoveAlertChannel', name: requireChannel(request.name).name } as const;
      await perform(deps, alertChannelsDecider, ALERT_CHANNELS_STREAM, command, actor);
    },
    /** Sends from this gateway. `problem` is null on success. */
    test: async ({ name }: { name: string }): Promise<{ readonly problem: string | null }> => ({
      problem: await alertMonitor.test(requireChannel(name)),
    }),
    /** Newest first. */
    history: async (): Promise<readonly PastAlert[]> =>
      alertMonitor
        .history()
        .map((entry) => ({
          ...entry.alarm,
          sinceMs: entry.sinceMs,
          endedAtMs: entry.endedAtMs,
          ...('sender' in entry && { isIncident: true }),
        }))
        .reverse(),
  };
}

/** Alerts about monitoring itself: a channel or the syslog server cannot be reached. */
export function channelAlerts({ models, layout, alertMonitor }: AlertsDeps): AlertSource {
  return () => {
    const alerts = models.alertChannels.all().flatMap((channel): Alert[] => {
      const { name } = channel;
      const problem = alertMonitor.health(channel).failure?.problem;
      return problem === undefined ? [] : [createAlert('amber', 'alarm-channel-failing', { name, problem })];
    });
    const problem = readSyslogProblem(layout);
    return problem === null ? alerts : [...alerts, createAlert('amber', 'syslog-away', { problem })];
  };
}
