/**
 * `sealgate directories`: directories that the gateway synchronises with. A seat is a user who signs or decrypts with the
 * gateway. Syncing halts when a change needs confirmation.
 */

import { CLOUD_PROVIDERS, cloudLabel } from '#domain/users/cloud-directory.ts';
import {
  breaksRule,
  type DirectorySettings,
  describeHalt,
  directoryKey,
  directoryLookupSchema,
  directorySchema,
} from '#domain/users/directories.ts';
import type { Api, Output } from '#node/admin/client/api.ts';
import { toInvalidField } from '#node/admin/server/api/invalid-field.ts';
import {
  arg,
  type CommandContext,
  type Commands,
  command,
  flag,
  option,
  optionalArg,
  optionalReason,
  optionName,
  reason,
  UsageError,
} from '../core/command.ts';
import { mutate } from '../core/handlers.ts';
import { describeInvalid } from '../core/invalid-input.ts';
import { flatten, formatTime, indent, joinNames, plural, singleLines, table } from '../core/output.ts';
import { decimal, omitUndefined, serverValidated, valueType, yesNo } from '../core/values.ts';
import { formatReferrals, formatSync } from './directory-output.ts';
import { directoryOptions, mergeDirectory, splitNames } from './directory-settings.ts';

type Directory = Output<'directories.list'>[number];

const name = arg('NAME');
const serverUrls = valueType('SERVER,…', (text) =>
  splitNames(text).map((server) => server.replace(/\/$/, '')),
);

async function findSettings(api: Api, name: string): Promise<DirectorySettings | undefined> {
  const rows = await api.directories.list.query();
  return rows.find(({ settings }) => directoryKey(settings.name) === directoryKey(name))?.settings;
}

async function getSettings(api: Api, name: string): Promise<DirectorySettings> {
  const settings = await findSettings(api, name);
  if (!settings) throw new UsageError(`there is no directory ${name}. See: sealgate directories`);
  return settings;
}

async function saveSettings(
  { api, print }: CommandContext,
  settings: DirectorySettings,
  reason: string,
): Promise<void> {
  await api.directories.set.mutate({ settings, reason });
  const { name, user, startTls, servers } = settings;
  const rows = await api.directories.list.query();
  const cloud = rows.find((row) => row.settings.name === name)?.settings.cloud;
  print(
    { name },
    `set: ${name}. Next: sealgate directories test ${name}, then sealgate directories preview ${name}`,
    rows.some((row) => row.settings.name === name && !row.isStarted) &&
      `it is not read until you confirm: sealgate directories sync ${name} --yes --reason TEXT`,
    cloud?.provider === 'entra' &&
      cloud.expiresOn === null &&
      `for an alert before the secret expires: sealgate directories update ${name} --secret-expires DATE`,
    user !== null &&
      !startTls &&
      servers.some((server) => server.startsWith('ldap:')) &&
      'the password crosses the network unencrypted: use ldaps://, or --start-tls',
  );
}

export const commands: Commands = {
  'directories list': command({
    summary: 'List directories and their synchronisation state',
    supportsAt: true,
    async run({ api, print }) {
      const rows = await api.directories.list.query();
      print(
        rows,
        rows.length === 0
          ? 'No directories are configured. See: sealgate directories add --help'
          : table(rows, {
              name: (r) => r.settings.name,
              servers: (r) =>
                r.settings.cloud ? cloudLabel(r.settings.cloud) : r.settings.servers.join(' '),
              every: (r) => `${r.settings.everyMinutes} min`,
              seats: (r) => r.settings.seats && r.seats,
              read: (r) => formatTime(r.readAtMs),
              state: describeState,
            }),
      );
      return rows.every(({ condition }) => condition.kind === 'well' && condition.unwritten === undefined);
    },
  }),

  'directories add': command({
    summary: 'Add a directory',
    details:
      'SERVER is a URL such as ldaps://dc1.example.org, `entra` for Microsoft Entra ID, or `google` for Google Workspace. Nothing is imported until you confirm it with `directories sync`.',
    args: { name, servers: arg(serverUrls) },
    options: directoryOptions,
    async run(context, input) {
      const { name, servers } = input;
      if (await findSettings(context.api, name))
        throw new UsageError(`the directory ${name} already exists. See: sealgate directories update`);
      const isCloud = CLOUD_PROVIDERS.some((provider) => provider === servers.join());
      if (!isCloud && !directorySchema.safeParse({ name, servers }).success)
        throw new UsageError('SERVER must look like ldaps://dc1.example.org, or be entra or google');
      await saveSettings(context, mergeDirectory({ name }, servers, input), input.reason);
    },
  }),

  'directories update': command({
    summary: 'Change the given settings of a directory',
    args: { name, servers: optionalArg(serverUrls) },
    options: directoryOptions,
    async run(context, input) {
      const current = await getSettings(context.api, input.name);
      await saveSettings(context, mergeDirectory(current, input.servers, input), input.reason);
    },
  }),

  'directories test': command({
    summary: 'Test the connection to each server',
    args: { name },
    async run({ api, print }, { name }) {
      const settings = await getSettings(api, name);
      const result = await api.directories.test.mutate({ settings });
      const resultTexts = settings.cloud
        ? { ...TEST_RESULT_TEXTS, ...CLOUD_TEST_RESULT_TEXTS }
        : TEST_RESULT_TEXTS;
      const { servers, people: users, groups, notAsked: skippedReferrals } = result;
      print(
        result,
        singleLines(
          servers.map(
            ({ server, finding, detail }) => `${server}  ${resultTexts[finding]}${detail && ` (${detail})`}`,
          ),
          users.length > 0 && [
            'Some of its users:',
            users.map(({ address, isDisabled }) => `  ${address}${isDisabled ? ' (account disabled)' : ''}`),
          ],
          groups.length > 0 && `Some of its groups: ${joinNames(groups)}`,
          formatReferrals(skippedReferrals),
        ),
      );
      return servers.every(({ finding }) => finding === 'well');
    },
  }),

  'directories preview': command({
    summary: 'Show what a synchronisation would change',
    args: { name },
    async run({ api, print }, { name }) {
      const preview = await api.directories.preview.mutate({ name });
      const { isStarted, halts } = preview;
      print(
        preview,
        formatSync(preview),
        singleLines(indent('HALTED  ', halts.map(describeHalt))),
        breaksRule(halts) &&
          'Change the rule first: mail that it protects now may otherwise leave unencrypted.',
        `Nothing has been changed. To apply it: sealgate directories sync ${name}${isStarted && halts.length === 0 ? '' : ' --yes'} --reason TEXT`,
      );
      return halts.length === 0;
    },
  }),

  'directories sync': command({
    summary: 'Synchronise a directory now',
    args: { name },
    options: {
      yes: flag('Confirm the preview; required the first time and after a halt'),
      reason: optionalReason,
    },
    async run({ api, print }, { yes, ...input }) {
      const result = await api.directories.sync.mutate({ ...input, confirmed: yes });
      print(result, formatSync(result), 'synchronised');
      return !result.published?.refused.count;
    },
  }),

  'directories lookup': command({
    summary: 'Choose whether unknown users are looked up while a message is processed',
    args: { name, state: arg(yesNo) },
    options: {
      partners: option('DOMAIN,…|none', 'Also look up these external domains or addresses'),
      cacheMinutes: option(decimal, 'How long a result is cached'),
      lastKnownHours: option(decimal, 'How long the last result is used during an outage'),
      waitMinutes: option(decimal, 'How long a message waits during an outage'),
      ifUnavailable: option(
        serverValidated(['hold', 'strictest']),
        'Then quarantine the message, or apply the strictest rule',
      ),
      reason: optionalReason,
    },
    async run({ api, print }, { name, state, partners, reason, ...input }) {
      const current = await getSettings(api, name);
      if (state && current.cloud)
        throw new UsageError('live lookups are available only for LDAP directories');
      const changes = omitUndefined({
        answerMinutes: input.cacheMinutes,
        lastKnownHours: input.lastKnownHours,
        waitMinutes: input.waitMinutes,
        partners: partners === 'none' ? [] : partners?.split(',').map((domain) => domain.trim()),
        otherwise: input.ifUnavailable,
      });
      const result = state ? directoryLookupSchema.safeParse({ ...current.lookup, ...changes }) : null;
      const issue = result?.error?.issues[0];
      if (issue)
        throw new UsageError(
          describeInvalid({ ...toInvalidField(issue), field: lookupOptionName(String(issue.path[0])) }),
        );
      const lookup = result?.data ?? null;
      await api.directories.set.mutate({ settings: { ...current, lookup }, reason });
      print({ name, lookup }, `on-demand lookup is ${state ? 'on' : 'off'}`);
    },
  }),

  'directories remove': command({
    summary: 'Stop synchronising; users, seats and lists are kept',
    args: { name },
    options: { reason },
    run: mutate((api) => api.directories.remove, 'removed'),
  }),
};

const lookupOptionName = (setting: string): string =>
  ({ answerMinutes: '--cache-minutes', otherwise: '--if-unavailable' })[setting] ??
  `--${optionName(setting)}`;

/** The condition is `well` (healthy), `silent` (unreachable) or `halted`. */
function describeState({ settings, isStarted, condition }: Directory): string {
  if (!isStarted) return 'not read until you confirm its preview (sync --yes)';
  if (condition.kind === 'silent')
    return `unavailable since ${formatTime(condition.since)}: ${condition.why}`;
  if (condition.kind === 'halted') {
    const advice = breaksRule(condition.reasons) && 'change the rule first';
    return `halted: ${flatten([condition.reasons.map(describeHalt), advice]).join('; ')}`;
  }
  const { unwritten: writeError, doubts: uncertainMembers } = condition;
  const state = writeError === undefined ? 'ok' : `read, but certificates cannot be written: ${writeError}`;
  return uncertainMembers === undefined
    ? state
    : `${state}; ${plural(uncertainMembers, 'member')} in doubt: sealgate directories preview ${settings.name}`;
}

const TEST_RESULT_TEXTS: Readonly<Record<Output<'directories.test'>['servers'][number]['finding'], string>> =
  {
    well: 'ok',
    'no-such-name': "host not found: check the spelling, and this machine's DNS server",
    'not-allowed': 'its address is private: allow it with fetch.allowPrivate in sealgate.yaml',
    'no-connection': 'cannot connect: check the port (ldaps 636, ldap 389) and the firewall',
    certificate:
      'its certificate is not trusted: give your CA with --ca-file, and use the host name in the certificate',
    'sign-in': 'authentication failed: check --user and --password-file',
    base: 'the search base does not exist: check --base',
    nobody: 'no users were found: check --base, --filter and the permissions of the bind user',
    'secret-expired': 'the secret is no longer valid: replace it with directories update --secret-file',
    permission: 'a permission is missing',
    throttled: 'too many requests: try again later',
    other: 'the server refused the request',
  };

const CLOUD_TEST_RESULT_TEXTS: Partial<typeof TEST_RESULT_TEXTS> = {
  'no-connection': 'cannot connect: check the firewall, and fetch.proxy in sealgate.yaml',
  'sign-in': 'authentication failed',
  nobody: 'no users were found: check --filter',
};
