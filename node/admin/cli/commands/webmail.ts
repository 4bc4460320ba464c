/** `sealgate webmail`: webmail servers and their policy. */

import { createHash, X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { webmailPolicySchema } from '#domain/partners/webmail/webmail-policy.ts';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Api, Output } from '#node/admin/client/api.ts';
import { issuePairingToken } from '#node/partners/webmail/link/pairing.ts';
import { separateServerSettings } from '#node/partners/webmail/server-settings.ts';
import { bracketHost } from '#node/platform/config/bracket-host.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import {
  arg,
  type Commands,
  command,
  flag,
  option,
  optionalReason,
  reason,
  serviceOptions,
  UsageError,
  variadicArg,
} from '../core/command.ts';
import { runAsFolderOwner } from '../core/guard-root.ts';
import { formatTime, type Lines, table } from '../core/output.ts';
import { parseSetting } from '../core/parse-setting.ts';
import { integer, yesNo } from '../core/values.ts';
import {
  awaitGateways,
  awaitRestart,
  describeGateway,
  describeOverride,
  describeSettingsOutcome,
  isSettled,
} from './config-outcome.ts';
import { API_STATES, accountCommands } from './webmail-accounts.ts';

type Server = Output<'webmail.servers'>[number];

const GIGABYTE = 1024 ** 3;

export const commands: Commands = {
  webmail: command({ summary: 'Run a webmail server, on a separate machine', options: serviceOptions }),

  'webmail enable': command({
    summary: 'Turn on built-in webmail, on every gateway',
    details:
      'The gateways pair with their servers automatically. At first it listens on 0.0.0.0, port 443; later, values that are not given stay as they were.',
    options: {
      url: option('URL', 'The public URL for notifications, such as https://secure.example.org/'),
      address: option('ADDRESS', 'The IP address to listen on'),
      port: option(integer(1, 65_535), 'The port for browsers'),
      behindTls: option(yesNo, 'Whether a reverse proxy terminates TLS'),
      reason: optionalReason,
    },
    async run({ api, print }, { url, ...request }) {
      const policy = await api.webmail.policy.query();
      // A URL that would be rejected must not leave the change half done.
      if (url !== undefined && !webmailPolicySchema.shape.url.safeParse(url).success)
        throw new UsageError('--url must be an HTTPS URL without a query string');
      const outcome = await awaitRestart(api, await api.webmail.enable.mutate(request));
      if (outcome.kind === 'put-back') throw new CommandFailed(describeSettingsOutcome(outcome));
      if (url !== undefined)
        await api.webmail.setPolicy.mutate({ policy: { ...policy, url }, reason: request.reason });
      const gateways = await awaitOtherGateways(api, outcome);
      const status = await api.webmail.builtIn.query();
      const isEnabled = status.state === 'on';
      print(
        { ...outcome, ...status },
        isEnabled
          ? `built-in webmail listens on ${bracketHost(status.address)}:${status.port}`
          : describeSettingsOutcome(outcome),
        gateways.lines,
        isEnabled &&
          !status.hasCertificate &&
          !status.behindTls &&
          'next: give it a TLS certificate: sealgate system certificates',
        (url ?? policy.url) === null && 'next: sealgate webmail set-policy url=https://… --reason TEXT',
      );
      return gateways.isApplied;
    },
  }),

  'webmail disable': command({
    summary: 'Turn off built-in webmail; its mailboxes stay on disk',
    details:
      'It is refused until another server has all mailboxes. `webmail servers` shows when one is in sync.',
    options: { force: flag('Turn it off even if recipients can then no longer read their messages'), reason },
    async run({ api, print }, input) {
      const outcome = await awaitRestart(api, await api.webmail.disable.mutate(input));
      if (outcome.kind === 'put-back') throw new CommandFailed(describeSettingsOutcome(outcome));
      const gateways = await awaitOtherGateways(api, outcome);
      print(outcome, describeSettingsOutcome(outcome), gateways.lines);
      return gateways.isApplied;
    },
  }),

  'webmail status': command({
    summary: 'Show statistics on servers, accounts and mailboxes',
    details: 'Exits with 1 if there is a problem.',
    async run({ api, print }) {
      const [servers, stats] = await Promise.all([
        api.webmail.servers.query(),
        api.webmail.statistics.query(),
      ]);
      const { byState, items, refusedPosts, letters: messages, readWithinDay, answered } = stats;
      print(
        { servers, ...stats },
        formatServers(servers, { isPast: false }),
        `accounts: ${byState.chosen} in use, ${byState[API_STATES.waiting] + byState.invited} yet to choose a password, ${byState.closed} closed`,
        `messages in mailboxes: ${items ?? '-'}`,
        `of ${messages} messages in the last 30 days: ${readWithinDay} read within a day, ${answered} replied to`,
        refusedPosts > 0 && `!  replies that could not be accepted: ${refusedPosts}`,
      );
      return refusedPosts === 0 && servers.every(({ health }) => !health?.problem);
    },
  }),

  ...accountCommands,

  'webmail servers': command({
    summary: 'List webmail servers and their health',
    supportsAt: true,
    async run({ api, print, asOfMs }) {
      const rows = await api.webmail.servers.query();
      print(rows, formatServers(rows, { isPast: asOfMs !== undefined }));
    },
  }),

  'webmail add': command({
    summary: 'Add a webmail server',
    details: 'The server prints its token at its first start.',
    args: { name: arg('NAME'), token: arg('TOKEN') },
    options: { reason: optionalReason },
    async run({ api, print }, input) {
      await api.webmail.addServer.mutate(input);
      const { url } = await api.webmail.policy.query();
      print(
        { name: input.name },
        `added${url === null ? '; next: sealgate webmail set-policy url=https://… --reason TEXT' : ''}`,
      );
    },
  }),

  'webmail token': command({
    summary: 'On a webmail server: create a token for `webmail add`, valid for a day',
    options: { newOwner: flag('Pair with a different gateway or cluster than before') },
    async run({ settings, layout, print }, { newOwner }) {
      const { hostname } = settings;
      const { readLockHolder } = await import('#node/host/supervisor/process-lock.ts');
      const webmail = separateServerSettings(settings);
      if (webmail?.builtIn || (settings.hasDemoWebmail && readLockHolder(layout.root, 'webmail')?.supervised))
        throw new UsageError('built-in webmail is paired automatically, and needs no token');
      const directory = layout.webmail;
      const certificate = runAsFolderOwner(directory, () =>
        readTextIfExists(join(directory, 'link-certificate.pem')),
      );
      if (!webmail || certificate === null)
        throw new UsageError(
          `there is no webmail server in ${layout.root}: start it first, or give its --config`,
        );
      const fingerprint = createHash('sha256').update(new X509Certificate(certificate).raw).digest('hex');
      const { linkHost: host = hostname, linkPort: port } = webmail;
      const token = runAsFolderOwner(directory, () =>
        issuePairingToken(
          directory,
          { host, port, fingerprint },
          { nowMs: Date.now(), forNewOwner: newOwner },
        ),
      );
      print({ token }, `On a gateway, within a day: sealgate webmail add NAME ${token}`);
    },
  }),

  'webmail remove': command({
    summary: 'Remove a webmail server; its data stays on it',
    details:
      'A running server is removed only once the other servers have its mailboxes, unless it is the last.',
    args: { name: arg('NAME') },
    options: { force: flag('Remove it even if the other servers lack some of its messages'), reason },
    async run({ api, print }, input) {
      await api.webmail.removeServer.mutate(input);
      const isLast = (await api.webmail.servers.query()).length === 0;
      print(
        { name: input.name },
        'removed',
        isLast &&
          'warning: it was the last server. Webmail is unavailable, and its mailboxes exist only on its disk. To move them, add it again beside a new server.',
      );
    },
  }),

  'webmail policy': command({
    summary: 'Show the webmail URL, retention and notification settings',
    supportsAt: true,
    async run({ api, print }) {
      const policy = await api.webmail.policy.query();
      print(
        policy,
        Object.entries(policy).map(([key, value]) => `${key}=${value ?? '-'}`),
      );
    },
  }),

  'webmail set-policy': command({
    summary: 'Change the given settings',
    details: '`webmail policy` prints the keys. The value - means none.',
    args: { settings: variadicArg('KEY=VALUE') },
    options: { reason: optionalReason },
    async run({ api, print }, { settings, reason }) {
      const current = await api.webmail.policy.query();
      const policy = {
        ...current,
        ...Object.fromEntries(settings.map((setting) => parseSetting(setting, current))),
      };
      await api.webmail.setPolicy.mutate({ policy, reason });
      print(policy, 'changed');
    },
  }),
};

/** In a cluster, waits until the other gateways have applied a change. */
async function awaitOtherGateways(api: Api, { overridden }: Output<'webmail.enable'>) {
  if (overridden === undefined) return { isApplied: true, lines: [] };
  const { gateways } = await awaitGateways(api);
  return {
    isApplied: gateways.every(isSettled),
    lines: [gateways.map(describeGateway), overridden.map(describeOverride)],
  };
}

function formatServers(servers: readonly Server[], { isPast }: { isPast: boolean }): Lines {
  if (servers.length === 0)
    return 'There is no webmail server yet. See: sealgate webmail enable, or sealgate webmail add';
  return [
    table(servers, {
      name: (s) => s.name,
      address: (s) => `${s.host}:${s.port}`,
      state: (s) => (isPast ? '-' : describeHealth(s, servers)),
      // The time is recorded only when a server stops responding.
      'last response': ({ health }) => (health?.problem === null ? 'now' : formatTime(health?.seenAtMs)),
      messages: (s) => s.health?.counts?.items,
      free: ({ health }) => health?.counts && `${(health.counts.freeBytes / GIGABYTE).toFixed(1)} GB`,
    }),
    servers.length === 1 &&
      (servers[0]?.isBuiltIn
        ? 'There is only one: if its disk fails, the mailboxes return to the last backup. A second gateway keeps a copy.'
        : 'There is only one: if its disk fails, all mailboxes are lost. Add a second server.'),
  ];
}

function describeHealth({ name, health }: Server, servers: readonly Server[]): string {
  if (health === null) return 'just added';
  const { problem, behindSinceMs } = health;
  if (problem !== null) return `${problem.text} (since ${formatTime(problem.sinceMs)})`;
  if (behindSinceMs !== null) return `out of sync with another server since ${formatTime(behindSinceMs)}`;
  const others = servers.filter((other) => other.name !== name && other.health?.problem === null);
  if (others.length === 0) return 'ok';
  return others.every((other) => health.hasAllOf?.includes(other.name))
    ? 'ok, in sync'
    : 'ok, copying mailboxes';
}
