/** `sealgate alerts` (API router `alarms`). A channel's `least` is its minimum severity. */

import { readConfigText } from '#node/platform/config/read-config-text.ts';
import { arg, type Commands, command, flag, option, optionalReason, UsageError } from '../core/command.ts';
import { listRows, mutate, withOtherGateways } from '../core/handlers.ts';
import { formatTime, printable, table } from '../core/output.ts';
import { base64File, omitUndefined } from '../core/values.ts';

export const commands: Commands = {
  'alerts list': command({
    summary: "List this gateway's alerts and the cluster's incidents, newest first",
    details: '`sealgate status` shows the active ones. With `--json`, each alert has its code.',
    run: withOtherGateways(
      'alerts',
      listRows(
        (api) => api.alarms.history.query(),
        {
          'since (UTC)': (a) => formatTime(a.sinceMs),
          ended: (a) => formatTime(a.endedAtMs),
          severity: (a) => (a.severity === 'red' ? 'critical' : 'warning'),
          alert: (a) => a.sentence,
        },
        'No alerts have been raised. A new problem is listed here after a delay; see the current ones with: sealgate status',
      ),
    ),
  }),

  'alerts channels': command({
    summary: 'List the channels that alerts are sent to',
    details: 'Exits with 1 if a channel is failing.',
    supportsAt: true,
    async run({ api, print }) {
      const channels = await api.alarms.channels.query();
      print(
        channels,
        channels.length === 0
          ? 'No alert channels are configured. Add one with: sealgate alerts set-channel'
          : table(channels, {
              name: (c) => c.name,
              kind: (c) => c.kind,
              to: (c) => c.target,
              alerts: (c) => (c.least === 'red' ? 'critical' : 'all'),
              'last sent (UTC)': (c) => formatTime(c.sentAtMs),
              '': ({ failure }) =>
                failure ? `failing since ${formatTime(failure.sinceMs)}: ${failure.problem}` : '',
            }),
      );
      return channels.every(({ failure }) => failure === null);
    },
  }),

  'alerts set-channel': command({
    summary: 'Add or replace an alert channel',
    args: { name: arg('NAME') },
    options: {
      email: option('ADDRESS', 'Send alerts by email'),
      webhook: option('URL', 'Post alerts to a webhook'),
      syslog: option('ADDRESS', 'Send alerts to udp://HOST, tcp://HOST or tls://HOST'),
      secretFile: option('FILE', "File that contains the webhook's secret"),
      trust: option(base64File, "CA that issued the webhook's TLS certificate"),
      criticalOnly: flag('Send only critical (red) alerts'),
      reason: optionalReason,
    },
    requiresOneOf: ['email', 'webhook', 'syslog'],
    async run({ api, print }, { name, email, webhook, syslog, secretFile, trust, criticalOnly, reason }) {
      if (Object.keys(omitUndefined({ email, webhook, syslog })).length > 1)
        throw new UsageError('give only one of --email, --webhook and --syslog');
      const urlKind = webhook ? 'webhook' : 'syslog';
      await api.alarms.setChannel.mutate({
        name,
        kind: email ? 'mail' : urlKind,
        target: email ?? webhook ?? syslog ?? '',
        least: criticalOnly ? 'red' : 'amber',
        secret: secretFile === undefined ? undefined : readConfigText(secretFile).text.trim(),
        trusted: trust,
        reason,
      });
      print({ name }, `done; test it with: sealgate alerts test ${name}`);
    },
  }),

  'alerts remove-channel': command({
    summary: 'Remove an alert channel',
    args: { name: arg('NAME') },
    options: { reason: optionalReason },
    run: mutate((api) => api.alarms.removeChannel, 'done'),
  }),

  'alerts test': command({
    summary: 'Send a test alert from this gateway to a channel',
    args: { name: arg('NAME') },
    async run({ api, print }, input) {
      const result = await api.alarms.test.mutate(input);
      print(
        result,
        result.problem === null ? 'sent; check that it arrives' : `not sent: ${printable(result.problem)}`,
      );
      return result.problem === null;
    },
  }),
};
