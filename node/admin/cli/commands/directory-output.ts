/** Describes what an import, a synchronisation or a publication changes, for `sealgate users` and `directories`. */

import type { Output } from '#node/admin/client/api.ts';
import { indent, type Lines, plural, printable, sampleLines, singleLines } from '../core/output.ts';

type ListPreview = Output<'directories.preview'>['people'];

export const formatSample = ({ encoding, sample }: ListPreview): string =>
  `Read as ${encoding}: is "${sample}" right? If not, use --encoding`;

/** A directory that spans several servers refers to the others. */
export const formatReferrals = (hosts: readonly string[]): Lines =>
  hosts.length > 0 &&
  printable(`Referrals to other servers were not followed: ${hosts.join(', ')} (use --follow)`);

export const formatCycle = (groups: readonly string[]): string =>
  `circular groups: ${[...groups, groups[0]].join(' > ')}`;

export function formatImport(preview: ListPreview): Lines {
  const {
    list,
    kind,
    added,
    changed,
    gone: removed,
    losing,
    problems,
    attributes,
    leftOut: skippedColumns,
    sample,
    withoutAddress,
  } = preview;
  return singleLines(
    `List ${list}: ${plural(preview.size, kind === 'people' ? 'user' : 'member')} (${preview.sizeBefore} before): ${added.count} new, ${changed.count} changed, ${removed.count} removed`,
    attributes.length > 0 && `Attributes: ${attributes.join(', ')}`,
    skippedColumns.length > 0 && `Columns not imported: ${skippedColumns.join(', ')} (use --columns)`,
    sample !== null && formatSample(preview),
    withoutAddress > 0 && `${plural(withoutAddress, 'line')} without an email address`,
    sampleLines(changed, 'changed', ({ name, what }) => `${name}  ${what}`),
    sampleLines(removed, 'removed'),
    losing.count > removed.count &&
      `${losing.count} are removed, or lose a group or an attribute without a replacement`,
    sampleLines(problems, 'skipped', ({ line, message }) => `line ${line}: ${message}`),
    indent('rule  ', preview.idleRules),
    preview.circles.map(formatCycle),
  );
}

export const formatPublication = ({
  added,
  removed,
  absent,
  hidden,
  refused,
}: Output<'directory.certificates'>): Lines =>
  singleLines(
    `${added.count} get a certificate, ${removed.count} lose one that is no longer valid`,
    sampleLines(added, 'new'),
    sampleLines(removed, 'removed'),
    sampleLines(absent, 'not in the directory'),
    sampleLines(hidden, 'Outlook prefers another certificate (userSMIMECertificate)'),
    sampleLines(refused, 'refused'),
  );

type SyncPreview = Output<'directories.preview'>;

const WARNINGS: Readonly<Record<SyncPreview['warnings'][number]['kind'], string>> = {
  'dynamic-groups': 'The directory lists no members for these dynamic groups, so rules cannot match them:',
  'hidden-groups': 'The members of these groups are hidden. To use them in rules, grant Member.Read.Hidden:',
  'other-domains':
    'These groups have members in other domains, which this directory does not read. Rules may miss those members:',
  'same-name': 'Several groups have each of these names, and rules treat them as one:',
  'unknown-mailboxes': 'These disabled accounts may be shared mailboxes, so their seats stay as they are:',
};

const SKIP_REASONS = {
  'other-address': 'it is for another address',
  'shared-address': 'its entry shares the primary address with another one',
  'no-encryption': 'it is not for encrypting mail',
  expired: 'it has expired',
  distrusted: 'it or its CA is distrusted or revoked',
  'weak-key': 'its key is too weak, or of an unknown type',
  unreadable: 'it cannot be read',
};

export const formatSync = ({
  people: users,
  groups,
  seats,
  certificates,
  published,
  notAsked: skippedReferrals,
  warnings,
}: SyncPreview): Lines =>
  singleLines(
    formatImport(users),
    groups && formatImport(groups),
    seats && [
      `Seats: ${plural(seats.size, 'user')}; ${seats.given.count} new, ${seats.renamed.count} renamed, ${seats.retired.count} retired`,
      sampleLines(seats.given, 'seat'),
      sampleLines(seats.renamed, 'renamed', ({ from, to }) => `${from} → ${to}`),
      sampleLines(seats.retired, 'retired'),
      sampleLines(seats.operators, 'managed by operators or another directory'),
      seats.emptyGroups.map(
        (group) =>
          `the group ${group} is empty: check its spelling (in --seats, put ; after a name that contains a comma)`,
      ),
      seats.strangers > 0 &&
        `${plural(seats.strangers, 'user is', 'users are')} in none of your mail domains. See: sealgate domains`,
    ],
    certificates && [
      `Mail client certificates: ${plural(certificates.size, 'user')}; ${certificates.taken.count} new or changed, ${certificates.gone.count} removed`,
      sampleLines(certificates.taken, 'certificate'),
      sampleLines(certificates.gone, 'certificate removed'),
      sampleLines(
        certificates.passedOver,
        'not used',
        ({ address, why }) => `${address}: ${SKIP_REASONS[why]}`,
      ),
    ],
    published && ['Certificates of the gateway in the directory:', formatPublication(published)],
    warnings.map(({ kind, names }) => [WARNINGS[kind], sampleLines(names, 'warning')]),
    formatReferrals(skippedReferrals),
  );
