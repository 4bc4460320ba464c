/** Commands about how operators sign in: policy, identity provider, lost factors, sessions, the break-glass account. */
import type { SignInPolicy } from '#domain/admin/operators/sign-in-settings.ts';
import type { SessionRow } from '#node/admin/features/access/operators/sessions.ts';
import type { SignInState } from '#node/admin/features/access/operators/sign-in-service.ts';
import { readAuthorityFile, readPasswordFile } from '#node/platform/config/read-text-file.ts';
import {
  type Command,
  type CommandContext,
  counted,
  needed,
  table,
  timeText,
  UsageError,
} from './command.ts';

function word({ words: [first] }: CommandContext, what: string): string {
  if (first === undefined) throw new UsageError(`${what} is needed`);
  return first;
}

function text({ options }: CommandContext, option: string): string | undefined {
  const value = options[option];
  return typeof value === 'string' ? value : undefined;
}

function onOrOff(context: CommandContext, option: string): boolean | undefined {
  const value = text(context, option);
  if (value !== undefined && value !== 'on' && value !== 'off')
    throw new UsageError(`--${option}: on or off`);
  return value === undefined ? undefined : value === 'on';
}

const policyLines = ({ secondFactor, confirmDangerous }: SignInPolicy): string[] => [
  `a second factor is demanded: ${secondFactor ? 'on' : 'off'}`,
  `operators confirm who they are before what is dangerous: ${confirmDangerous ? 'on' : 'off'}`,
];

const sessionLines = (rows: readonly SessionRow[]): string[] =>
  table(
    ['session', 'operator', 'by', 'from', 'since', 'used'],
    rows.map((r) => [r.id, r.operator, r.method, r.address, timeText(r.openedAtMs), timeText(r.usedAtMs)]),
  );

const show: Command = {
  usage: 'sign-in',
  does: 'how operators sign in, and who has which second factor',
  async run({ admin, print }) {
    const state = await admin.query<SignInState>('signIn.state');
    const { provider, breakGlass, breakGlassUses: uses } = state;
    const cells = state.accounts.map((one) => [
      one.id,
      one.appSinceMs === null ? '-' : 'yes',
      one.passkeys.map(({ name }) => name).join(', ') || '-',
      String(one.recoveryCodes),
      one.subject ?? '-',
    ]);
    print(state, [
      ...policyLines(state.policy),
      `identity provider: ${provider ? `${provider.name} (${provider.issuer})` : 'none'}`,
      `break-glass account: ${breakGlass ? `${breakGlass.id}${breakGlass.enabled ? '' : ' (disabled)'}` : 'none'}`,
      ...(uses.length > 0 ? ['its uses that nobody has acknowledged:', ...sessionLines(uses)] : []),
      '',
      ...table(['operator', 'app', 'passkeys', 'recovery codes', 'subject at the provider'], cells),
    ]);
    return true;
  },
};

const policy: Command = {
  usage: 'sign-in policy [--second-factor on|off] [--confirm-dangerous on|off] --reason TEXT',
  does: 'demands a second factor, or a new proof before what is dangerous',
  options: ['second-factor', 'confirm-dangerous', 'reason'],
  async run(context) {
    const set = await context.admin.change<SignInPolicy>('signIn.setPolicy', {
      secondFactor: onOrOff(context, 'second-factor'),
      confirmDangerous: onOrOff(context, 'confirm-dangerous'),
      reason: needed(context, 'reason'),
    });
    context.print(set, policyLines(set));
    return true;
  },
};

const provider: Command = {
  usage:
    'sign-in provider --name NAME --issuer URL --client-id ID --pages URL,URL… [--secret-file FILE] [--trust FILE] ' +
    '[--scopes "SCOPE SCOPE"] [--roles-claim CLAIM --roles "VALUE=ROLE;VALUE=ROLE"] --reason TEXT',
  does: 'lets operators sign in at an identity provider (OpenID Connect); replaces all its settings but the secret',
  options: 'name issuer client-id pages secret-file trust scopes roles-claim roles reason'.split(' '),
  async run(context) {
    const [secret, trust] = [text(context, 'secret-file'), text(context, 'trust')];
    const pages = needed(context, 'pages').split(',');
    // The name of a group may have commas and equals signs in it.
    const roles = (text(context, 'roles')?.split(';') ?? []).map((pair) => {
      const [, value, role] = /^(.+)=([^=]+)$/.exec(pair) ?? [];
      if (value === undefined) throw new UsageError(`--roles: ${pair} is not VALUE=ROLE`);
      return { value, role };
    });
    await context.admin.change('signIn.setProvider', {
      name: needed(context, 'name'),
      issuer: needed(context, 'issuer'),
      clientId: needed(context, 'client-id'),
      secret: secret && readPasswordFile(secret),
      trust: trust && readAuthorityFile(trust),
      pages,
      scopes: text(context, 'scopes'),
      rolesClaim: text(context, 'roles-claim'),
      roles,
      reason: needed(context, 'reason'),
    });
    const returns = pages.map((page) => `${new URL(page).origin}/sign-in/return`);
    context.print({ returns }, ['done; the provider must allow these redirect addresses:', ...returns]);
    return true;
  },
};

/** A change that has nothing to tell. */
const plain = (
  command: Omit<Command, 'run'>,
  change: (context: CommandContext, reason: string) => Promise<unknown>,
): Command => ({
  ...command,
  options: [...(command.options ?? []), 'reason'],
  async run(context) {
    await change(context, needed(context, 'reason'));
    context.print({ done: true }, ['done']);
    return true;
  },
});

const removeProvider = plain(
  { usage: 'sign-in remove-provider --reason TEXT', does: 'everybody signs in with a password again' },
  ({ admin }, reason) => admin.change('signIn.removeProvider', { reason }),
);

const bind = plain(
  {
    usage: 'operators bind ID --subject SUBJECT --reason TEXT',
    does: 'this operator signs in at the identity provider, and no longer with a password',
    options: ['subject'],
  },
  (context, reason) =>
    context.admin.change('signIn.bind', {
      id: word(context, 'the operator'),
      subject: needed(context, 'subject'),
      reason,
    }),
);

const unbind = plain(
  { usage: 'operators unbind ID --reason TEXT', does: 'this operator signs in with a password again' },
  (context, reason) =>
    context.admin.change('signIn.bind', { id: word(context, 'the operator'), subject: null, reason }),
);

const removeFactor = plain(
  {
    usage: 'operators remove-factor ID [--factor app|PASSKEY] --reason TEXT',
    does: 'removes a lost second factor, or all of them, and signs the operator out everywhere',
    options: ['factor'],
  },
  async (context, reason) => {
    const [id, named] = [word(context, 'the operator'), text(context, 'factor')];
    const { accounts } = await context.admin.query<SignInState>('signIn.state');
    const passkeys =
      accounts.find((one) => one.id === id)?.passkeys.filter(({ name }) => name === named) ?? [];
    if (passkeys.length > 1)
      throw new UsageError('several passkeys have this name: give the id (sign-in --json)');
    await context.admin.change('signIn.removeFactor', { id, factor: passkeys[0]?.id ?? named, reason });
  },
);

const sessions: Command = {
  usage: 'operators sessions',
  does: 'who is signed in to the admin page',
  async run({ admin, print }) {
    const rows = await admin.query<SessionRow[]>('signIn.sessions');
    print(rows, rows.length === 0 ? ['nobody is signed in'] : sessionLines(rows));
    return true;
  },
};

const endSession: Command = {
  usage: 'operators end-session SESSION --reason TEXT',
  does: 'ends one session',
  options: ['reason'],
  async run(context) {
    const request = { id: word(context, 'the session'), reason: needed(context, 'reason') };
    const ended = await context.admin.change<{ isEverywhere: boolean }>('signIn.endSession', request);
    const late = 'ended on this gateway only: the others follow when the log takes changes again';
    context.print(ended, [ended.isEverywhere ? 'done' : late]);
    return ended.isEverywhere;
  },
};

const breakGlass: Command = {
  usage: 'sign-in break-glass --reason TEXT',
  does: 'makes the account for emergencies, or gives it another password, which is shown once',
  options: ['reason'],
  async run(context) {
    const reason = needed(context, 'reason');
    const made = await context.admin.change<{ id: string; password: string }>('signIn.makeBreakGlass', {
      reason,
    });
    context.print(made, [`name ${made.id}, password, shown only now: ${made.password}`]);
    return true;
  },
};

const acknowledge: Command = {
  usage: 'sign-in acknowledge --reason TEXT',
  does: 'ends the alarm about the use of the break-glass account',
  options: ['reason'],
  async run(context) {
    const reason = needed(context, 'reason');
    const uses = await context.admin.change<SessionRow[]>('signIn.acknowledgeBreakGlass', { reason });
    context.print(uses, [`${counted(uses.length, 'use', 'uses')} acknowledged`, ...sessionLines(uses)]);
    return true;
  },
};

export const SIGN_IN_COMMANDS: Readonly<Record<string, Command>> = {
  'sign-in': show,
  'sign-in policy': policy,
  'sign-in provider': provider,
  'sign-in remove-provider': removeProvider,
  'sign-in break-glass': breakGlass,
  'sign-in acknowledge': acknowledge,
  'operators bind': bind,
  'operators unbind': unbind,
  'operators remove-factor': removeFactor,
  'operators sessions': sessions,
  'operators end-session': endSession,
};
