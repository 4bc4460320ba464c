/** `sealgate status`, `alerts` (API router `alarms`) and `stats`. A channel's `least` is its minimum severity. */

import { nullIfFailed } from '#node/admin/client/admin-client.ts';
import { readConfigText } from '#node/platform/config/read-config-text.ts';
import { isWebmailOnly } from '#node/platform/config/webmail-only.ts';
import { PROTECTION_KINDS } from '#node/storage/trace/protection-label.ts';
import { formatAlertLines } from '../core/alert-lines.ts';
import { arg, type Commands, command, flag, option, optionalReason, UsageError } from '../core/command.ts';
import { listRows, mutate, withOtherGateways } from '../core/handlers.ts';
import { describeOtherGateway } from '../core/other-gateways.ts';
import { formatTime, indent, printable, table } from '../core/output.ts';
import { base64File, omitUndefined, serverValidated } from '../core/values.ts';
import { formatLimit } from './connection-rules.ts';
import { fetchMasterKey, formatMasterKeyStatus } from './master-key.ts';
import { showWitnessStatus } from './witness-status.ts';

export const commands: Commands = {
  status: command({
    summary: 'Show the health of this gateway and what needs attention',
    details:
      'Also sums up each other gateway of the cluster, and shows whether OCR works if a content rule is published. Exits with 1 if an alert is active on this one.',
    async run(context) {
      const { api, layout, print } = context;
      if (isWebmailOnly(layout)) return (await import('./webmail-only.ts')).showWebmailOnly(context);
      const overview = await api.status.overview.query().catch((error) => showWitnessStatus(context, error));
      if (typeof overview === 'boolean') return overview;
      const { status, alarms: activeAlerts } = overview;
      const { log, copies, spool, queue } = status;
      const changes =
        spool.freeBytes < spool.freeBytesMin ? 'changes may fail: the disk is full' : 'accepts changes';
      // This comes from the event log. The rest of the status matters most when the log is unavailable.
      const masterKey = log && (await fetchMasterKey(api).catch(nullIfFailed));
      const [otherGateways, ocr] = await Promise.all([
        status.cluster && api.status.otherGateways.query({ topic: 'status' }).catch(nullIfFailed),
        api.status.ocr.query().catch(nullIfFailed),
      ]);
      print(
        { ...overview, otherGateways: otherGateways ?? [], ocr, keyHome: masterKey }, // legacy name
        `${status.node} (${status.hostname}), Sealgate ${status.version}`,
        table(status.processes, { process: (p) => p.name, state: (p) => p.state, '': (p) => p.detail }),
        `log    ${log ? `position ${log.head}, ${log.writable ? changes : `no changes can be made: ${log.reason}`}` : 'unreachable'}`,
        masterKey && indent('key    ', formatMasterKeyStatus(masterKey)),
        `spool  ${spool.waiting} being processed, ${spool.held} quarantined`,
        `queue  ${queue.waiting} waiting, ${queue.deferred} deferred`,
        ocr?.length === 0 ? 'ocr    on' : ocr?.map(({ sentence }) => `ocr    ${printable(sentence)}`),
        copies &&
          `copies ${copies.mirrored} messages have a second copy, ${copies.unmirrored} have none; ${copies.held} copies kept for other gateways, ${copies.adopted} messages taken over since the last start`,
        copies?.duplicates.ids.map(
          (id, i) => `twice  ${id}${i < copies.duplicates.confirmed ? '' : ' (not confirmed)'}`,
        ),
        // The others reject the requests of a removed gateway, also when they are up.
        status.cluster?.condition === 'superseded'
          ? 'others not available here, because this gateway is no longer a member: run sealgate status on them'
          : otherGateways?.map((row) => `others ${describeOtherGateway('status', row)}`),
        status.limits.map(
          ({ name, value, inSettings }) =>
            `limit  ${name}: ${formatLimit(value)}, set in the event log (sealgate.yaml: ${formatLimit(inSettings)})`,
        ),
        status.tryOut && 'demo   no mail leaves this machine: all of it goes to the demo mailbox',
        !status.hasMailDomain &&
          'to do  there is no mail domain yet, so all incoming mail is rejected: sealgate domains add',
        formatAlertLines(activeAlerts),
      );
      return activeAlerts.length === 0;
    },
  }),

  'alerts list': command({
    summary: "List this gateway's alerts and the cluster's incidents, newest first",
    details: '`sealgate status` shows the active ones.',
    run: withOtherGateways(
      'alerts',
      listRows(
        (api) => api.alarms.history.query(),
        {
          'since (UTC)': (a) => formatTime(a.sinceMs),
          ended: (a) => formatTime(a.endedAtMs),
          severity: (a) => a.severity,
          alert: (a) => a.code,
          '': (a) => a.sentence,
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

  stats: command({
    summary: 'Count messages on all gateways over time, and how outgoing ones were protected',
    options: { range: option(serverValidated(['24h', '7d', '30d']), 'Period to cover') },
    async run({ api, print }, input) {
      const flow = await api.mails.flow.query(input);
      type Row = (typeof flow.rows)[number];
      print(
        flow,
        table(flow.rows, {
          'from (UTC)': (r) => formatTime(r.fromMs),
          inside: (r) => r.fromInside,
          outside: (r) => r.fromOutside,
          rejected: (r) => r.refused,
          delivered: (r) => r.delivered,
          deferred: (r) => r.deferred,
          bounced: (r) => r.bounced,
          ...Object.fromEntries(PROTECTION_KINDS.map((method) => [method, (r: Row) => r.outgoing[method]])),
        }),
        flow.silent.map((name) => `${name} is not responding: its messages are not counted`),
      );
    },
  }),
};
