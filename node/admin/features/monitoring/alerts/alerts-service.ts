/**
 * Reads alert channels from the read models and changes them through their decider. Webhook URLs and secrets are
 * encrypted by `keys`.
 */

import { X509Certificate } from 'node:crypto';
import {
  ALERT_CHANNELS_STREAM,
  type AlertChannel,
  alertChannelsDecider,
} from '#domain/admin/operators/alert-channels.ts';
import { parseMailbox } from '#domain/formats/address/address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { type Alert, type AlertSource, createAlert } from '#node/admin/server/api/alert-source.ts';
import { sealPassword } from '#node/admin/server/api/server-passwords.ts';
import { perform, type ServiceDeps, throwRefusal } from '#node/admin/server/api/service-deps.ts';
import { readCertificateFile } from '#node/formats/crypto/key-file.ts';
import { parseSyslogAddress } from '#node/platform/config/syslog-address.ts';
import { readSyslogProblem } from '#node/platform/syslog/forward-log.ts';
import { getAdminUiUrl } from './alert-messages.ts';
import type { AlertMonitor, ChannelHealth } from './alert-monitor.ts';
import { decryptWebhook, type Webhook } from './alert-senders.ts';
import type { AlertRecord } from './alert-state.ts';

export type ChannelRow = Omit<AlertChannel, 'sealed'> & ChannelHealth;

export type PastAlert = AlertRecord['alarm'] &
  Pick<AlertRecord, 'sinceMs' | 'endedAtMs'> & {
    /** It was over when it was reported. */
    readonly isIncident?: boolean;
  };

/** `least` is the minimum severity that the channel receives. */
export interface ChannelRequest extends Pick<AlertChannel, 'name' | 'kind' | 'least'> {
  /** For a webhook, the full URL. If absent, the current target is kept with its secret and CAs. */
  readonly target?: string | undefined;
  /** Signs webhook requests. It is never carried over to another URL. */
  readonly secret?: string | undefined;
  /** For a webhook, a file (PEM, DER or P7B) of the CAs to trust for its certificate. Null selects the built-in CAs. */
  readonly trusted?: { readonly base64: string } | null | undefined;
}

export interface AlertsDeps extends ServiceDeps {
  readonly alertMonitor: AlertMonitor;
}

type Destination = Pick<AlertChannel, 'target' | 'sealed'>;

const TRUST_CHARS_MAX = 12_000; // Four large certificates; they are sealed together with the URL.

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

async function resolveDestination(
  deps: ServiceDeps,
  { name, kind, target, secret, trusted }: ChannelRequest,
): Promise<Destination> {
  const existing = deps.models.alertChannels.all().find((item) => item.name === name && item.kind === kind);
  if (secret !== undefined && kind !== 'webhook')
    throw new AdminRefusal('malformed', 'alerts.secretOnlyForWebhook');
  if (trusted && kind !== 'webhook') throw new AdminRefusal('malformed', 'alerts.caOnlyForWebhook');
  const changes = {
    ...(secret !== undefined && { secret }),
    ...(trusted !== undefined && { trust: readTrustedPem(trusted) }),
  };
  if (target === undefined) {
    if (existing === undefined) throw new AdminRefusal('malformed', 'alerts.addressMissing');
    if (Object.keys(changes).length === 0 || existing.sealed === null) return existing;
    return sealWebhook(deps, { ...(await decryptWebhook(deps, existing.sealed)), ...changes }, existing);
  }
  if (kind === 'webhook') return sealWebhook(deps, { url: target, secret: null, ...changes }, existing);
  if (kind === 'syslog') {
    // Unix sockets can be configured only by someone who can edit the host's files.
    if ((parseSyslogAddress(target)?.transport ?? 'unix') !== 'unix') return { target, sealed: null };
    throw new AdminRefusal('malformed', 'alerts.invalidSyslogServer');
  }
  const parsed = parseMailbox(target);
  if (!parsed.ok) throw new AdminRefusal('malformed', 'input.notAddress');
  if (deps.models.users.findDomain(parsed.address.text) !== null)
    return { target: parsed.address.text, sealed: null };
  throw new AdminRefusal('not-allowed', 'alerts.externalAddress');
}

function readTrustedPem(file: { readonly base64: string } | null): string | undefined {
  if (file === null) return undefined;
  const certificates = readCertificateFile(Buffer.from(file.base64, 'base64'));
  if (certificates.length === 0) throw new AdminRefusal('malformed', 'input.noCertificate');
  const pem = certificates.map(({ der }) => new X509Certificate(der).toString()).join('');
  if (pem.length <= TRUST_CHARS_MAX) return pem;
  throw new AdminRefusal('malformed', 'alerts.tooManyCertificates');
}

async function sealWebhook(
  deps: ServiceDeps,
  webhook: Webhook,
  existing: AlertChannel | undefined,
): Promise<Destination> {
  const url = URL.parse(webhook.url);
  if (
    url === null ||
    !['http:', 'https:'].includes(url.protocol) ||
    url.username !== '' ||
    url.password !== ''
  )
    throw new AdminRefusal('malformed', 'alerts.invalidWebhookUrl');
  const text = JSON.stringify(webhook);
  // Sealing the same value again would look like a change.
  const before = existing?.sealed ? await decryptWebhook(deps, existing.sealed).catch(() => null) : null;
  if (existing && JSON.stringify(before) === text) return existing;
  return { target: url.origin, sealed: await sealPassword(deps.keys, text) };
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
