/** `sealgate connection-rules`: which clients may connect over SMTP, and the limits (API router `door`) (legacy name). */

import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Api, Output } from '#node/admin/client/api.ts';
import { readConfigText } from '#node/platform/config/read-config-text.ts';
import {
  arg,
  type Commands,
  command,
  dryRun,
  flag,
  option,
  optionalReason,
  required,
  UsageError,
} from '../core/command.ts';
import { listRows, withOtherGateways } from '../core/handlers.ts';
import { formatProblem, formatTime, plural, printable, singleLines, table } from '../core/output.ts';
import { decimal, omitUndefined, orNull, serverValidated, valueType } from '../core/values.ts';

type Limit = Output<'door.state'>['limits'][number];

export const formatLimit = (value: Limit['value']): string =>
  typeof value === 'object' && value !== null
    ? Object.entries(value)
        .map(([check, action]) => `${check}: ${action}`)
        .join(', ')
    : String(value ?? '-');

/** Null resets the limit. NaN must not get through, because JSON would turn it into null. */
function limitOption(description: string, factor = 1) {
  const type = valueType('N|default', (text, label) => {
    if (text === 'default') return null;
    if (!/^\d+(\.\d+)?$/.test(text))
      throw new UsageError(`${text} is not a number; use \`default\` for the value in sealgate.yaml`);
    return decimal.parse(text, label) * factor;
  });
  return option({ ...type, factor }, description);
}

const dnsCheckOption = (subject: string) =>
  option(
    valueType('ACTION', (text, label) => {
      const action = (['off', 'later', 'refuse'] as const).find(
        (candidate) => candidate === (text === 'default' ? 'off' : text),
      );
      if (!action) throw new CommandFailed(`${label} must be one of off, later, refuse`);
      return action;
    }),
    `DNS check of ${subject}: off, later (450) or refuse (550)`,
  );

const LIMIT_OPTIONS: Readonly<Record<string, string>> = {
  sizeBytesMax: '--size-mb',
  recipientsMax: '--recipients',
  connectionsMax: '--connections',
  connectionsPerPeerMax: '--connections-per-client',
  idleTimeoutMs: '--idle-seconds',
  receivedLinesMax: '--hops',
  sessionLog: '--session-log',
};

const DNS_CHECKS = {
  peerName: 'the client address has a forward-confirmed name',
  heloName: 'the EHLO name exists',
  senderDomain: "the sender's domain can receive mail",
  recipientDomain: "the recipient's domain can receive mail",
};

export const commands: Commands = {
  'connection-rules show': command({
    summary: 'Print the connection rules as YAML',
    supportsAt: true,
    async run({ api, print }) {
      const state = await api.door.state.query(); // legacy name
      print(state, state.source.trimEnd() || '# no rules: any client that can reach a listener may connect');
    },
  }),

  'connection-rules set': command({
    summary: 'Replace the connection rules with those in a YAML file',
    details: 'Stops if the new rules would have rejected mail received in the last 7 days.',
    args: { file: arg('FILE') },
    options: {
      force: flag('Save the rules even if they would have rejected recent mail'),
      dryRun,
      reason: optionalReason,
    },
    async run({ api, print }, { file, force, dryRun, reason }) {
      const request = {
        source: readConfigText(file).text,
        dryRun,
        anyway: force,
        reason: dryRun ? 'dry run' : reason,
      };
      const result = await api.door.setRules.mutate(request); // legacy name
      const { done, problems, missed: wouldReject } = result;
      const isClean = problems.length + wouldReject.length === 0;
      print(
        result,
        problems.map((problem) => formatProblem(file, problem)),
        wouldReject.length > 0 && [
          'These messages from the last 7 days would have been rejected:',
          wouldReject.map(({ peer, listener, rule, refusal, mails: messageCount, lastAtMs }) =>
            printable(
              `  ${peer} on ${listener}: ${plural(messageCount, 'message')}, most recently ${formatTime(lastAtMs)} UTC; the rule "${rule}" would reply: ${refusal}`,
            ),
          ),
          !done && !dryRun && 'Nothing was changed. To save the rules anyway, add --force.',
        ],
        done ? 'done; the rules take effect within a second' : isClean && 'no problems found',
      );
      return done || isClean;
    },
  }),

  'connection-rules explain': command({
    summary: 'Show which rule matches a client, and the replies it would get',
    supportsAt: true,
    options: {
      peer: required('ADDRESS', 'IP address of the client'),
      listener: option('NAME', 'Listener that it connects to'),
      from: option('ADDRESS', 'Envelope sender; "<>" for a bounce'),
      to: option('ADDRESS', 'Envelope recipient'),
      port: option('N', 'Local port'),
      local: option('ADDRESS', 'Local IP address'),
      tls: flag('The client uses TLS'),
      file: option('FILE', 'Use the rules in this file instead of the saved ones'),
    },
    async run({ api, print }, { peer, listener, from, to, port, local, tls, file }) {
      const request = {
        peer,
        listener,
        localAddress: local,
        localPort: port === undefined ? undefined : Number(port),
        sender: from === '<>' ? '' : from,
        recipient: to,
        isSecure: tls,
        source: file === undefined ? undefined : readConfigText(file).text,
      };
      const results = await api.door.explain.mutate(request); // legacy name
      print(
        results,
        results.map(({ listener, zone, rule, steps, dns }) =>
          singleLines(
            `${listener} (${zone}): ${rule ? `the rule "${rule.name}" applies` : 'no rule matches'}`,
            steps.map(
              ({ step, refusal }) =>
                `  ${step === 'connect' ? 'connection' : step}: ${refusal ? `rejected, ${refusal}` : 'accepted'}`,
            ),
            dns.map(
              ({ check, then: action }) =>
                `  DNS check that ${DNS_CHECKS[check]}; if not: ${action === 'later' ? '450' : '550'}`,
            ),
          ),
        ),
      );
    },
  }),

  'connection-rules rejected': command({
    summary: 'List recently rejected connections, commands and messages',
    run: withOtherGateways(
      'rejections',
      listRows(fetchRejections, {
        time: (r) => formatTime(r.atMs),
        client: (r) => r.peer,
        listener: (r) => r.listener,
        'sender or command': (r) => r.sender,
        recipient: (r) => r.recipient,
        reply: (r) => r.reply,
        rule: (r) => r.rule,
      }),
    ),
  }),

  'connection-rules limits': command({
    summary: 'Show the limits for all connections, and where each is set',
    supportsAt: true,
    async run({ api, print }) {
      const { limits } = await api.door.state.query(); // legacy name
      print(
        limits,
        table(limits, {
          limit: (row) => row.name,
          value: (row) => formatLimit(row.value),
          'set in': (row) => (row.from === 'log' ? 'event log' : 'sealgate.yaml'),
          'in sealgate.yaml': (row) => formatLimit(row.inSettings),
          'to change': (row) => LIMIT_OPTIONS[row.name] ?? '--dns-*',
        }),
      );
    },
  }),

  'connection-rules set-limits': command({
    summary: 'Change the limits for all connections, without a restart',
    details: '`default` restores the value in sealgate.yaml.',
    options: {
      sizeMb: limitOption('Maximum message size in MB', 1024 * 1024),
      recipients: limitOption('Maximum number of recipients per message'),
      connections: limitOption('Maximum number of connections'),
      connectionsPerClient: limitOption('Maximum number of connections per client'),
      idleSeconds: limitOption('Idle timeout', 1000),
      hops: limitOption('Maximum number of Received header fields'),
      sessionLog: option(
        orNull(serverValidated(['none', 'sessions', 'commands']), 'default'),
        'How much of each SMTP session is logged',
      ),
      dnsClient: dnsCheckOption('the client'),
      dnsHelo: dnsCheckOption('the EHLO name'),
      dnsSender: dnsCheckOption('the sender'),
      dnsRecipient: dnsCheckOption('the recipient'),
      reason: optionalReason,
    },
    async run({ api, print }, input) {
      const dns = omitUndefined({
        peerName: input.dnsClient,
        heloName: input.dnsHelo,
        senderDomain: input.dnsSender,
        recipientDomain: input.dnsRecipient,
      });
      const limits = omitUndefined({
        sizeBytesMax: input.sizeMb,
        recipientsMax: input.recipients,
        connectionsMax: input.connections,
        connectionsPerPeerMax: input.connectionsPerClient,
        idleTimeoutMs: input.idleSeconds,
        receivedLinesMax: input.hops,
        sessionLog: input.sessionLog,
        dns: Object.keys(dns).length > 0 ? { ...(await fetchDnsChecks(api)), ...dns } : undefined,
      });
      if (Object.keys(limits).length === 0) throw new UsageError('at least one limit is required');
      await api.door.setLimits.mutate({ limits, reason: input.reason }); // legacy name
      print({ done: true }, 'done; the limits take effect within a second');
    },
  }),
};

function fetchRejections(api: Api) {
  return api.door.refused.query(); // legacy name
}

async function fetchDnsChecks(api: Api) {
  const { limits } = await api.door.state.query(); // legacy name
  const value = limits.find(({ name }) => name === 'dns')?.value;
  return typeof value === 'object' ? value : null;
}
