/** `sealgate users`: internal users, their seats, and erasure. A seat is a user who signs or decrypts with the gateway. */

import { CONSEQUENCES, formatErasedLine, formatRemainingLine } from '#domain/users/erasure/statement.ts';
import { nullIfFailed } from '#node/admin/client/admin-client.ts';
import type { Output } from '#node/admin/client/api.ts';
import {
  arg,
  type Commands,
  command,
  flag,
  option,
  optionalReason,
  reason,
  reasonRequired,
  required,
  requireOption,
  search,
} from '../core/command.ts';
import { listRows, mutate } from '../core/handlers.ts';
import {
  flatten,
  formatTime,
  indent,
  joinNames,
  type Lines,
  singleLines,
  writePrivate,
} from '../core/output.ts';
import { fetchPages, listOptions, PAGE_ROWS_MAX, printPage } from '../core/paging.ts';
import { integer, orNull, out, serverValidated } from '../core/values.ts';
import { importCommands } from './users-import.ts';

type User = Output<'directory.person'>;

const address = arg('ADDRESS');

export const commands: Commands = {
  'users list': command({
    summary: 'List users and the keys that they have',
    options: { search, ...listOptions({ address: 'address', name: 'name', since: 'sinceMs' }) },
    supportsAt: true,
    async run({ api, print }, input) {
      const page = await fetchPages(input, api.people.list.query);
      printPage(print, page, {
        address: (r) => r.address,
        name: (r) => r.name,
        keys: (r) => flatten([r.smime > 0 && 'S/MIME', r.openpgp > 0 && 'OpenPGP']).join(' ') || '-',
        since: (r) => formatTime(r.sinceMs),
      });
    },
  }),

  'users search': command({
    summary: 'List every person in your mail domains, with department and groups',
    details: 'Includes those who are only in a directory. Searches addresses, names, departments and groups.',
    options: { search, ...listOptions({ address: 'address', name: 'name', department: 'department' }) },
    supportsAt: true,
    async run({ api, print }, input) {
      printPage(print, await fetchPages(input, api.people.search.query), {
        address: (r) => r.address,
        name: (r) => r.name ?? '-',
        department: (r) => r.department ?? '-',
        groups: (r) => r.groups.join(', ') || '-',
        state: (r) => r.state,
      });
    },
  }),

  'users external': command({
    summary: 'List the external users who have keys, PDF passwords or a webmail account',
    options: { search, ...listOptions({ address: 'address' }) },
    supportsAt: true,
    async run({ api, print }, input) {
      printPage(print, await fetchPages(input, api.externalUsers.list.query), {
        address: (r) => r.address,
        smime: (r) => String(r.smime || '-'),
        openpgp: (r) => String(r.openpgp || '-'),
        pdf: (r) => String(r.pdf || '-'),
        webmail: (r) => r.webmail ?? '-',
        language: (r) => r.language ?? '-',
      });
    },
  }),

  'users language': command({
    summary: "Set the language of an external user's notifications and PDFs",
    args: { address, language: arg(serverValidated(['en', 'de', 'nl', 'fr'])) },
    options: { reason: optionalReason },
    run: mutate((api) => api.externalUsers.setLanguage, 'changed'),
  }),

  'users show': command({
    summary: "Show a user's attributes and groups, and the rules that test them",
    args: { address },
    supportsAt: true,
    async run({ api, print }, input) {
      const user = await api.directory.person.query(input);
      print(user, singleLines(formatUser(user)));
      return user.unknown === undefined;
    },
  }),

  'users add': command({
    summary: 'Add a user',
    details: 'Users are also added automatically with their first message.',
    args: { address },
    options: { name: required('NAME', 'Full name'), reason: optionalReason },
    async run({ api, print }, input) {
      const search = input.address.trim().toLowerCase();
      const matches = await api.people.list.query({ search, pageRows: PAGE_ROWS_MAX }).catch(nullIfFailed);
      const existing = matches?.rows.find((row) => row.address === search);
      await api.people.enroll.mutate(input);
      print(
        { address: input.address },
        existing ? `already a user, with the name "${existing.name}"` : 'added',
      );
    },
  }),

  'users remove': command({
    summary: 'Remove a user; the keys are kept for reading old mail',
    args: { address },
    options: {
      withoutSeat: flag('Also remove a user who has no seat, which signs them out of the mail add-in'),
      reason,
    },
    async run({ api, print }, { address, withoutSeat, reason }) {
      await api.people.withdraw.mutate({ address, ...(withoutSeat && { withoutSeat }), reason });
      print({ address }, 'removed');
    },
  }),

  ...importCommands,

  'users seats': command({
    summary: 'Show how many users have a seat',
    details: 'A user has a seat if the gateway signs or decrypts for them.',
    options: {
      limit: option(orNull(integer(1)), 'Warn when there are more'),
      reason: optionalReason,
    },
    supportsAt: true,
    async run({ api, print }, { limit, reason }) {
      if (limit !== undefined) await api.directory.limitSeats.mutate({ limit, reason });
      const seats = await api.directory.seats.query();
      print(seats, `${seats.taken} of ${seats.limit ?? 'any number'}`);
      return seats.limit === null || seats.taken <= seats.limit;
    },
  }),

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

const MATCH_LABELS = { always: 'yes', never: 'no', perhaps: 'unknown' };

const formatUser = ({ attributes, groups, ways: memberships, sources, rules, unknown }: User): Lines => [
  Object.entries(attributes).map(([name, values]) => `${name}: ${values.join(', ')}`),
  groups.length > 0 && `groups: ${joinNames(groups)}`,
  memberships.map(({ name, through }) => through !== null && `  ${name}: through ${through}`),
  unknown
    ? `incomplete: no response from the directory ${unknown.directory}`
    : Object.keys(attributes).length + groups.length === 0 &&
      'no attributes or groups: the address is in no imported list',
  sources.map(formatSource),
  rules.map(
    ({ rule, condition, answer }) => `rule ${rule}: ${describeCondition(condition)}: ${MATCH_LABELS[answer]}`,
  ),
];

function describeCondition(condition: User['rules'][number]['condition']): string {
  const formatAlternatives = (values: string | readonly string[]): string => [values].flat().join(' or ');
  if ('group' in condition)
    return `the ${condition.group.of} is in the group ${formatAlternatives(condition.group.is)}`;
  if (!('attribute' in condition)) return Object.keys(condition).join();
  const { of: party, name, matches } = condition.attribute;
  return `${name} of the ${party} is ${formatAlternatives(matches)}`;
}

function formatSource({ kind, name, atMs, silence: outageReason }: User['sources'][number]): string {
  const time = atMs === null ? '' : `, ${kind === 'list' ? 'changed' : 'queried'} ${formatTime(atMs)}`;
  return `from the ${kind} ${name}${time}${outageReason && `, now unavailable: ${outageReason}`}`;
}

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
