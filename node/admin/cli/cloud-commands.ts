/** `sealgate cloud …`: mail servers in clouds, their certificates and secret words. The way to connect one: cloud-guide-commands.ts. */
import { WORD_USES } from '#domain/mail/cloud/cloud-server.ts';
import type { CloudSettings } from '#domain/mail/cloud/cloud-settings.ts';
import type { CloudServerRow } from '#node/admin/features/mail/cloud/cloud-service.ts';
import { readPasswordFile, readPemFile } from '#node/platform/config/read-text-file.ts';
import { type AdminClient, CommandFailed } from './admin-client.ts';
import { type Command, type CommandContext, needed, table, timeText, UsageError } from './command.ts';

const KINDS = { exchange: 'exchange-online', google: 'google-workspace' } as const;

export async function cloudServer(admin: AdminClient, name: string | undefined): Promise<CloudServerRow> {
  if (!name) throw new UsageError('the name of a mail server in the cloud is needed');
  const rows = await admin.query<CloudServerRow[]>('cloud.list');
  const found = rows.find((row) => row.name === name);
  if (!found) throw new CommandFailed(`There is no mail server ${name}. See: sealgate cloud`);
  return found;
}

const SETTING_OPTIONS = [
  'domains',
  'tenant',
  'way-out',
  'mx',
  'gateway',
  'host',
  'relay-host',
  'user',
  'password-file',
  'meetings-pass',
  'no-tnef',
  'only-from-gateway',
  'reason',
];
const SETTINGS_USAGE =
  '[--domains LIST] [--tenant ID] [--mx gateway|cloud] [--way-out internet|tenant] [--gateway HOST] [--host HOST] [--relay-host HOST] ' +
  '[--user NAME --password-file FILE] [--meetings-pass yes|no] [--no-tnef yes|no] [--only-from-gateway yes|no]';

const isYes = (value: string): boolean => {
  if (value !== 'yes' && value !== 'no') throw new UsageError('yes or no is needed');
  return value === 'yes';
};

/** `before` with what the options say; the server checks it. */
function settingsFrom(context: CommandContext, before: Record<string, unknown>): Record<string, unknown> {
  const { options } = context;
  const given = <T>(option: string, name: string, read: (value: string) => T): Record<string, T> => {
    const value = options[option];
    return typeof value === 'string' ? { [name]: read(value) } : {};
  };
  const text = (value: string): string => value;
  return {
    ...before,
    ...given('domains', 'domains', (list) => list.split(/[\s,;]+/).filter(Boolean)),
    ...given('tenant', 'tenantId', (id) => id.toLowerCase()),
    ...given('way-out', 'wayOut', text),
    ...given('host', 'host', text),
    // Exchange Online has one host for both directions.
    ...(before.relayHost === before.host && given('host', 'relayHost', text)),
    ...given('relay-host', 'relayHost', text),
    ...given('user', 'user', (name) => ({
      name,
      password: readPasswordFile(needed(context, 'password-file')),
    })),
    setup: {
      ...(before.setup as object | undefined),
      ...given('mx', 'mx', text),
      ...given('gateway', 'gatewayHost', text),
      ...given('meetings-pass', 'meetingsPass', isYes),
      ...given('no-tnef', 'noTnef', isYes),
      ...given('only-from-gateway', 'onlyFromGateway', isYes),
    },
  };
}

export const cloudList: Command = {
  usage: 'cloud',
  does: 'mail servers in the cloud (Exchange Online, Google Workspace), and how far each is connected',
  async run({ admin, print }) {
    const rows = await admin.query<CloudServerRow[]>('cloud.list');
    const cells = rows.map(({ name, settings, certificate, passed, returns }) => [
      name,
      settings.kind,
      settings.domains.join(' '),
      certificate ? timeText(certificate.notAfterMs).slice(0, 10) : '-',
      Object.keys(passed).join(' ') || '-',
      returns ? 'on' : 'off',
    ]);
    const head = ['name', 'kind', 'domains', 'certificate until', 'tests passed', 'way back'];
    print(rows, rows.length > 0 ? table(head, cells) : ['There is none yet. See: sealgate cloud add']);
    return true;
  },
};

export const cloudAdd: Command = {
  usage: `cloud add NAME exchange|google --domains LIST ${SETTINGS_USAGE.replace('[--domains LIST] ', '')} [--reason TEXT]`,
  does: 'makes a mail server in the cloud known; --tenant is the ID that entra.microsoft.com shows on the page Overview, --host the MX value that admin.microsoft.com shows for the domain',
  options: SETTING_OPTIONS,
  async run(context) {
    const { admin, words, options } = context;
    const [name, kind] = words;
    if (!name || (kind !== 'exchange' && kind !== 'google'))
      throw new UsageError('a name, and exchange or google');
    const [domain = ''] = needed(context, 'domains').split(/[\s,;]+/);
    const hasHost = kind === 'exchange' && options.host !== undefined;
    const hosts = hasHost
      ? {}
      : await admin.query<object>('cloudGuide.usualHosts', { kind: KINDS[kind], domain });
    const settings = settingsFrom(context, { kind: KINDS[kind], ...hosts });
    await admin.change('cloud.add', { name, settings, reason: String(options.reason ?? '') });
    const guessed =
      kind === 'exchange' && !hasHost ? [`The host ${settings.host} is a guess. Check it in step 1.`] : [];
    context.print({ name }, [`added; what to do now: sealgate cloud steps ${name}`, ...guessed]);
    return true;
  },
};

export const cloudChange: Command = {
  usage: `cloud change NAME ${SETTINGS_USAGE} --reason TEXT`,
  does: 'changes what is given; run the script for Exchange Online again afterwards',
  options: SETTING_OPTIONS,
  async run(context) {
    const { name, settings } = await cloudServer(context.admin, context.words[0]);
    const changed = settingsFrom(context, { ...settings } satisfies CloudSettings);
    await context.admin.change('cloud.change', {
      name,
      settings: changed,
      reason: needed(context, 'reason'),
    });
    context.print({ name }, ['changed']);
    return true;
  },
};

export const cloudCertificate: Command = {
  usage: 'cloud certificate NAME FILE [--reason TEXT]',
  does: 'what the gateway shows this tenant; FILE has the certificate, its chain and the private key (PEM)',
  options: ['reason'],
  async run({ admin, words: [name, file], options, print }) {
    if (!name || !file) throw new UsageError('a name and a file are needed');
    const reason = String(options.reason ?? '');
    await admin.change('cloud.setCertificate', { name, pem: readPemFile(file), reason });
    const { certificate } = await cloudServer(admin, name);
    print({ name, certificate }, [`set, for ${certificate?.names.join(', ')}`]);
    return true;
  },
};

const wordCommand = (procedure: string, done: string) => async (context: CommandContext) => {
  const [name, use] = context.words;
  if (!name || !WORD_USES.some((one) => one === use))
    throw new UsageError(`a name, and one of ${WORD_USES.join(', ')}`);
  await context.admin.change(procedure, { name, use, reason: needed(context, 'reason') });
  context.print({ name, use }, [done]);
  return true;
};

export const cloudWord: Command = {
  usage: `cloud word NAME ${WORD_USES.join('|')} --reason TEXT`,
  does: 'changes a secret word; the old one counts too until you drop it',
  options: ['reason'],
  run: wordCommand(
    'cloud.changeWord',
    'changed; bring the new word to the cloud, then: sealgate cloud drop-word',
  ),
};

export const cloudWords: Command = {
  usage: 'cloud words NAME',
  does: 'shows the secret words, for rules in the cloud that you make by hand',
  async run({ admin, print, words: [name] }) {
    if (!name) throw new UsageError('a name is needed');
    const words = await admin.change<Record<string, string>>('cloud.words', { name });
    print(words, table(['use', 'word'], Object.entries(words)));
    return true;
  },
};

export const cloudDropWord: Command = {
  usage: `cloud drop-word NAME ${WORD_USES.join('|')} --reason TEXT`,
  does: 'the old secret word counts no more',
  options: ['reason'],
  run: wordCommand('cloud.dropOldWord', 'dropped'),
};

export const cloudReturn: Command = {
  usage: 'cloud return NAME on|off --reason TEXT',
  does: 'whether the gateway gives mail back to this cloud; refused until the tests have passed',
  options: ['reason'],
  async run(context) {
    const [name, state] = context.words;
    if (!name || (state !== 'on' && state !== 'off')) throw new UsageError('a name, and on or off');
    const request = { name, on: state === 'on', reason: needed(context, 'reason') };
    await context.admin.change('cloud.switchReturn', request);
    context.print({ name, returns: request.on }, [`the way back is ${state}`]);
    return true;
  },
};

export const cloudRemove: Command = {
  usage: 'cloud remove NAME --reason TEXT',
  does: 'forgets it; undo its settings in the cloud first',
  options: ['reason'],
  async run(context) {
    const { name } = await cloudServer(context.admin, context.words[0]);
    await context.admin.change('cloud.remove', { name, reason: needed(context, 'reason') });
    context.print({ name }, ['removed']);
    return true;
  },
};
