/** `sealgate directories preview` and `sync`: what reading a directory of the company would change, or has changed. */
import { endsRule, type HaltReason } from '#domain/users/directories.ts';
import type {
  ClientCertificatesPreview,
  SyncPreview,
  WhyPassedOver,
} from '#node/admin/features/users/directory-sync/directories-types.ts';
import { type Command, counted, needed, printable } from './command.ts';
import { notAskedLines, previewLines, someLines } from './directory-commands.ts';
import { nameOf } from './named-directory.ts';
import { publishedLines } from './publish-certificates.ts';

export const haltLines = (halts: readonly HaltReason[]): string[] =>
  halts.map(({ what, name, before, after }) =>
    what === 'rule' ? `nobody would meet the rule ${name}` : `${what} ${name}: ${before} → ${after}`,
  );

const WHY: Readonly<Record<WhyPassedOver, string>> = {
  'other-address': 'it is for another address',
  'shared-address': 'its entry shares the main address with another one',
  'no-encryption': 'it is not for encrypting mail',
  expired: 'it has expired',
  distrusted: 'it or its authority is distrusted or revoked',
  'weak-key': 'its key is too weak, or of an unknown kind',
  unreadable: 'it cannot be read',
};

const certificateLines = ({ size, taken, gone, passedOver }: ClientCertificatesPreview): string[] => [
  `Certificates of mail programs: ${counted(size, 'person', 'people')}; ${taken.count} new or changed, ${gone.count} gone`,
  ...someLines(taken, 'certificate', String),
  ...someLines(gone, 'no certificate any more', String),
  ...someLines(passedOver, 'not used', ({ address, why }) => `${address}: ${WHY[why]}`),
];

function syncLines({
  people,
  groups,
  seats,
  certificates,
  published,
  halts,
  notAsked,
}: SyncPreview): string[] {
  return [
    ...previewLines(people),
    ...(groups ? previewLines(groups) : []),
    ...(seats
      ? [
          `Seats: ${counted(seats.size, 'person', 'people')}; ${seats.given.count} new, ${seats.renamed.count} renamed, ${seats.retired.count} retired`,
          ...someLines(seats.given, 'seat', String),
          ...someLines(seats.renamed, 'renamed', ({ from, to }) => `${from} → ${to}`),
          ...someLines(seats.retired, 'retired', String),
          ...someLines(seats.operators, 'decided by operators or another directory', String),
          ...seats.emptyGroups.map(
            (group) =>
              `nobody is in the group ${group}: check how it is written (--seats, with ; after a name with a comma)`,
          ),
          ...(seats.strangers > 0
            ? [
                `${counted(seats.strangers, 'person is', 'people are')} in none of our mail domains. See: sealgate domains`,
              ]
            : []),
        ]
      : []),
    ...(certificates ? certificateLines(certificates) : []),
    ...(published ? ['Certificates of the gateway in the directory:', ...publishedLines(published)] : []),
    ...notAskedLines(notAsked),
    ...haltLines(halts).map((line) => `HALTED  ${line}`),
  ].map(printable);
}

export const directoriesPreview: Command = {
  usage: 'directories preview NAME',
  does: 'reads the directory, and shows what it would change',
  async run(context) {
    const name = nameOf(context);
    const preview = await context.admin.change<SyncPreview>('directories.preview', { name });
    const isFree = preview.isStarted && preview.halts.length === 0;
    const next = `sealgate directories sync ${name}${isFree ? '' : ' --yes'} --reason TEXT`;
    const advice = endsRule(preview.halts)
      ? ['Change the rule first: mail that it protects now may otherwise leave unencrypted.']
      : [];
    context.print(preview, [
      ...syncLines(preview),
      ...advice,
      `Nothing is changed yet. To change it: ${next}`,
    ]);
    return preview.halts.length === 0;
  },
};

export const directoriesSync: Command = {
  usage: 'directories sync NAME [--yes] --reason TEXT',
  does: 'reads the directory now; --yes: you have seen what it changes (the first time, and when it is halted)',
  options: ['reason'],
  switches: ['yes'],
  async run(context) {
    const name = nameOf(context);
    const done = await context.admin.change<SyncPreview>('directories.sync', {
      name,
      confirmed: context.options.yes === true,
      reason: needed(context, 'reason'),
    });
    context.print(done, [...syncLines({ ...done, halts: [] }), 'synchronised']);
    return !done.published?.refused.count;
  },
};
