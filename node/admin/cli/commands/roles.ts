/** `sealgate roles`: custom roles and their permissions. */

import type { Input } from '#node/admin/client/api.ts';
import { arg, type Commands, command, reason, required } from '../core/command.ts';
import { mutate } from '../core/handlers.ts';
import { table } from '../core/output.ts';
import { list } from '../core/values.ts';

export const NAME_SEPARATOR = /[\s,]+/;

export const commands: Commands = {
  'roles list': command({
    summary: 'List custom roles and the available permissions',
    supportsAt: true,
    async run({ api, print }) {
      const result = await api.roles.list.query();
      print(
        result,
        result.roles.length === 0
          ? 'There are no custom roles.'
          : table(result.roles, {
              role: (r) => r.name,
              permissions: (r) => r.permissions.join(' '),
              operators: (r) => r.operators.join(' '),
            }),
        `Permissions: ${result.permissions.map(({ name }) => name).join(' ')}`,
      );
    },
  }),

  'roles review': command({
    summary: 'After an upgrade, list whose permissions the role split changes',
    supportsAt: true,
    async run({ api, print }) {
      const review = await api.roles.review.query();
      if (review.isConfirmed)
        return print(review, 'The role split is confirmed. There is nothing to review.');
      print(
        review,
        "User operators now manage users' keys and certificates. CA operators manage CAs and trust.",
        review.rows.length === 0
          ? 'No operator, token or role is affected.'
          : table(review.rows, {
              type: (r) => r.kind,
              name: (r) => r.name,
              permission: (r) => r.permission,
              change: (r) => (r.change === 'kept' ? 'kept until you confirm' : 'gained with the upgrade'),
            }),
        'Adjust any roles, then run: sealgate roles confirm-split --reason TEXT',
      );
    },
  }),

  'roles confirm-split': command({
    summary: 'End the permissions that were kept from before the upgrade',
    options: { reason },
    run: mutate((api) => api.roles.confirmSplit, 'confirmed'),
  }),

  'roles set': command({
    summary: 'Create a custom role, or replace its permissions',
    args: { name: arg('NAME') },
    options: { permissions: required(list('PERMISSION', NAME_SEPARATOR), 'What the role allows'), reason },
    async run({ api, print }, { reason, ...role }) {
      await api.roles.set.mutate({ ...role, reason } as Input<'roles.set'>);
      print(role, 'done');
    },
  }),

  'roles remove': command({
    summary: 'Remove a custom role that no operator has',
    args: { name: arg('NAME') },
    options: { reason },
    run: mutate((api) => api.roles.remove, 'removed'),
  }),
};
