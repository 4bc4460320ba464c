/** `sealgate operators`: administrator accounts and their sessions. */

import { isRole } from '#domain/admin/operators/role.ts';
import type { Output } from '#node/admin/client/api.ts';
import {
  arg,
  type Commands,
  command,
  option,
  optionalReason,
  reason,
  required,
  UsageError,
} from '../core/command.ts';
import { mutate } from '../core/handlers.ts';
import { formatTime, table } from '../core/output.ts';
import { splitList, valueType } from '../core/values.ts';
import { NAME_SEPARATOR } from './roles.ts';
import { formatRevokedTokens, formatSessions } from './sign-in.ts';

const id = arg('ID');

const roles = required(
  valueType('ROLE,…', (text) => {
    const names = splitList(text, NAME_SEPARATOR);
    return { roles: names.filter(isRole), ownRoles: names.filter((name) => !isRole(name)) };
  }),
  'Built-in and custom roles',
);

function formatOperatorState({
  enabled,
  mustChange,
  passwordExpiresAtMs,
}: Output<'operators.list'>[number]): string {
  if (!enabled) return 'disabled';
  if (!mustChange) return 'enabled';
  if (passwordExpiresAtMs === undefined) return 'must set a password';
  return passwordExpiresAtMs > Date.now()
    ? `must set a password by ${formatTime(passwordExpiresAtMs)}`
    : 'initial password expired';
}

const enableCommand = (enabled: boolean, summary: string) =>
  command({
    summary,
    args: { id },
    options: { reason },
    async run({ api, print }, { id, reason }) {
      await api.operators.setEnabled.mutate({ id, enabled, reason });
      print({ id, enabled }, 'done');
    },
  });

export const commands: Commands = {
  'operators list': command({
    summary: 'List operators and their roles',
    supportsAt: true,
    async run({ api, print }) {
      const rows = await api.operators.list.query();
      const note = 'Some operators keep permissions from before the upgrade. Run: sealgate roles review';
      print(
        rows,
        table(rows, {
          id: (r) => r.id,
          name: (r) => r.name,
          roles: (r) => [...r.roles, ...(r.ownRoles ?? [])].join(' '),
          state: formatOperatorState,
        }),
        rows.some((r) => r.keptPermissions) ? note : [],
      );
    },
  }),

  'operators add': command({
    summary: 'Add an operator and show the initial password once',
    args: { id },
    options: {
      name: required('NAME', 'Full name'),
      roles,
      organisation: option('NAME', 'Restrict the operator to one organisation'),
      reason: optionalReason,
    },
    async run({ api, print }, input) {
      const { password } = await api.operators.create.mutate({ ...input, ...input.roles });
      print({ id: input.id, password }, `password, shown only now: ${password}`);
    },
  }),

  'operators set-roles': command({
    summary: "Replace an operator's roles",
    args: { id },
    options: { roles, reason },
    async run({ api, print }, { id, roles, reason }) {
      await api.operators.setRoles.mutate({ id, ...roles, reason });
      print({ id, ...roles }, 'done');
    },
  }),

  'operators reset-password': command({
    summary: "Generate a temporary password, shown once, and revoke the operator's API tokens",
    args: { id },
    options: { reason },
    async run({ api, print }, input) {
      const { password, revokedTokens } = await api.operators.resetPassword.mutate(input);
      print(
        { id: input.id, password, revokedTokens },
        `password, shown only now: ${password}`,
        formatRevokedTokens(revokedTokens),
      );
    },
  }),

  'operators disable': enableCommand(false, 'Disable an operator and end all their sessions'),
  'operators enable': enableCommand(true, 'Re-enable an operator'),

  'operators bind': command({
    summary: 'Make an operator sign in through the identity provider',
    args: { id },
    options: { subject: required('SUBJECT', "The operator's subject at the provider"), reason },
    run: mutate((api) => api.signIn.bind, 'done', { done: true }),
  }),

  'operators unbind': command({
    summary: 'Make an operator sign in with a password again',
    args: { id },
    options: { reason },
    async run({ api, print }, input) {
      await api.signIn.bind.mutate({ ...input, subject: null });
      print({ done: true }, 'done');
    },
  }),

  'operators remove-factor': command({
    summary: "Remove lost second factors and end the operator's sessions",
    args: { id },
    options: { factor: option('app|PASSKEY', 'Remove only this one'), reason },
    async run({ api, print }, { id, factor, reason }) {
      const { accounts } = await api.signIn.state.query();
      const [passkey, secondMatch] =
        accounts.find((account) => account.id === id)?.passkeys.filter(({ name }) => name === factor) ?? [];
      if (secondMatch)
        throw new UsageError('several passkeys have this name: give the ID (see sign-in --json)');
      await api.signIn.removeFactor.mutate({ id, factor: passkey?.id ?? factor, reason });
      print({ done: true }, 'done');
    },
  }),

  'operators sessions': command({
    summary: 'List active sessions in the admin UI',
    supportsAt: true,
    async run({ api, print }) {
      const rows = await api.signIn.sessions.query();
      print(rows, rows.length === 0 ? 'nobody is signed in' : formatSessions(rows));
    },
  }),

  'operators end-session': command({
    summary: 'End one session',
    args: { id: arg('SESSION') },
    options: { reason },
    async run({ api, print }, input) {
      const result = await api.signIn.endSession.mutate(input);
      print(
        result,
        result.isEverywhere
          ? 'done'
          : 'ended on this gateway only: the others will follow once the event log is writable again',
      );
      return result.isEverywhere;
    },
  }),
};
