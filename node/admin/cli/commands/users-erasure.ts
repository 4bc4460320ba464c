/** The commands that erase a user's data, and show the erasures. */

import { CONSEQUENCES, formatErasedLine, formatRemainingLine } from '#domain/users/erasure/statement.ts';
import type { Output } from '#node/admin/client/api.ts';
import { arg, type Commands, command, flag, option, reasonRequired, requireOption } from '../core/command.ts';
import { listRows } from '../core/handlers.ts';
import { formatTime, indent, type Lines } from '../core/output.ts';
import { out } from '../core/values.ts';
import { writePrivate } from '../core/write-private.ts';

const address = arg('ADDRESS');

export const erasureCommands: Commands = {
  'users erase': command({
    summary: 'Show or erase the data held about an internal or external user',
    args: { address },
    options: {
      confirm: option('ADDRESS', 'Repeat the address to erase the data permanently, on all gateways'),
      despiteWaiting: flag('Erase even if messages are still undelivered'),
      reason: reasonRequired('with --confirm'),
    },
    async run({ api, print }, { address, confirm, despiteWaiting, reason }) {
      const preview = await api.erasure.preview.query({ address });
      if (confirm === undefined) return print(preview, formatErasure(preview));
      const result = await api.erasure.erase.mutate({
        address,
        confirm,
        despiteWaiting,
        reason: requireOption(reason, 'reason'),
      });
      print(
        result,
        `erased; the signed statement: sealgate users erasure-proof ${result.address} --out FILE`,
        preview.follows.includes('pending-order') && CONSEQUENCES['pending-order'],
      );
    },
  }),

  'users erasures': command({
    summary: 'List erasures by pseudonym: when, by whom and why',
    supportsAt: true,
    run: listRows((api) => api.erasure.list.query(), {
      address: (r) => r.address,
      position: (r) => r.position ?? 'in progress',
      time: (r) => formatTime(r.atMs),
      actor: (r) => r.actor,
      reason: (r) => r.reason,
    }),
  }),

  'users erasure-proof': command({
    summary: 'Write the signed statement of what was erased and what remains',
    args: { address },
    options: { out, position: option('N', 'Log position of the erasure (default: the latest)') },
    async run({ api, print }, { address, out, position = null }) {
      writePrivate(out, await api.erasure.proof.query({ address, position }));
      print({ out }, `written to ${out}; to verify it: sealgate audit verify-erasure ${out}`);
    },
  }),
};

function formatErasure({
  address,
  isPossible,
  goes: toErase,
  remains,
  follows: consequences,
  events,
  hasTraces,
  aliases,
  names: ownNames,
  otherAddresses,
  waiting,
}: Output<'erasure.preview'>): Lines {
  const section = (title: string, items: readonly string[]): Lines =>
    items.length > 0 && [title, indent('- ', items)];
  if (!isPossible)
    return [
      `Nothing that can be erased is held about ${address}.`,
      section('May still exist:', remains.map(formatRemainingLine)),
    ];
  return [
    section('Will be erased:', [
      ...toErase.map(formatErasedLine),
      ...(events > 0 ? [`the address and name in events of the audit log: ${events}`] : []),
      ...(hasTraces ? ['the address in message traces, and the decision records of those messages'] : []),
    ]),
    section('Aliases that will be erased too:', aliases),
    section('Names that will be removed:', ownNames),
    section(
      'Consequences:',
      consequences.map((code) => CONSEQUENCES[code]),
    ),
    section('Will remain:', remains.map(formatRemainingLine)),
    section('Other addresses of this user, to be erased separately:', otherAddresses),
    section('Not responding, so their undelivered messages are unknown:', waiting.silent),
    `Nothing was erased. Erasure cannot be undone; to proceed, add --confirm ${address} --reason TEXT`,
  ];
}
