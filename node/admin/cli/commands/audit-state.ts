/** `sealgate audit state` and `diff`: the configuration at an earlier point, and the changes between two points. */

import { LogFold } from '#node/admin/audit/log-fold.ts';
import { type Changes, getChangesBetween, getStateAt, type PastState } from '#node/admin/audit/past-state.ts';
import type { PointInTime } from '#node/admin/audit/point-in-time.ts';
import { formatRuleSource } from '#node/admin/features/policy/rules/rule-source.ts';
import { STATE_SECTIONS, type StateSection } from '#projections/gateway-state.ts';
import { type CommandContext, UsageError } from '../core/command.ts';
import { diffLines } from '../core/diff-lines.ts';
import { withLedger } from '../core/ledger.ts';
import { align, EVENT_COLUMNS, formatDate, formatTime, indent, type Lines, table } from '../core/output.ts';

/** The title of each section, and the fields that the table shows. `--json` has all fields. */
const SECTIONS: Readonly<Record<StateSection, readonly [title: string, fields: string]>> = {
  organisations: ['organisations', 'id rulesPosition'],
  mailDomains: [
    'mail domains',
    'id organisation enrolAtFirstNeed certificatesPerPerson language recipientCheck published sinceMs',
  ],
  people: ['users', 'id name signatureCertificate encryptionCertificate openPgpKey'],
  directory: ['imported user lists', 'id attributes groups'],
  directories: ['directories', 'id servers everyMinutes seats isStarted'],
  clientCertificates: ['client certificates from directories', 'id certificates'],
  deputies: ['delegates', 'id deputy fromMs untilMs keepsMail withPrivate'],
  certificates: ['certificates', 'id addresses usages trust revoked notAfterMs origin'],
  partnerKeys: ['external OpenPGP keys', 'id addresses usages trust expiresAtMs origin'],
  partners: ['external users', 'id profile announced'],
  reach: ['assigned keys and tags', 'id keys tagMark firstUse'],
  keys: ['own keys', 'id owner technology usage state'],
  authorities: ['own CAs', 'id subject crlNumber revokedSerials notAfterMs'],
  anchors: ['trusted CAs', 'id subject notAfterMs'],
  publicRootSettings: ['settings of the public roots', 'enabled additions list asOfMs'],
  tlsRoots: ['public roots for TLS', 'id subject trust distrustAfterMs'],
  publicRoots: ['public roots', 'id subject trust distrustAfterMs'],
  operators: ['operators', 'id name roles state'],
  consent: ['actions that need four-eyes approval', 'id'],
  pdfPairs: ['PDF passwords', 'id origin sinceMs expiresAtMs untilMs passwords'],
  pdfInvitations: ['open invitations to choose a PDF password', 'id invitedBy expiresAtMs'],
  pdfSignIns: ['sign-ins to the PDF portal', 'id signedInAtMs failures lockEndsAtMs'],
  pdfSettings: ['PDF settings', 'id company passwordPer form bits delivery encryption'],
  webmailAccounts: ['webmail accounts', 'id state openedAtMs passwordAtMs ownPasswordAtMs'],
  phoneNumbers: ['mobile numbers', 'id country sender sinceMs'],
  smsSettings: ['SMS settings', 'id defaultCountry countries perDay'],
  contactSettings: ['contact page and sending limits', 'id uploadLinks messagesPerHour megabytesPerDay'],
  uploadLinks: ['upload links', 'id owner issuedTo expiresAtMs revokedAtMs'],
  webmailServers: ['webmail servers', 'id host port sinceMs'],
  webmailSettings: ['webmail settings', 'id url keepDays secondFactor'],
  noticeTexts: ['notice texts', 'id'],
  timeStampServers: ['time-stamping servers', 'id user policy'],
  externalIssuers: ['external CAs', 'id protocol url user'],
  externalRevocations: ['revocations at external CAs', 'id state by why'],
  externalRequests: ['requests to external CAs', 'id state issuer why'],
  cloudServers: ['cloud mail servers', 'id kind domains returns'],
  devices: ['devices and relays', 'id senders isOn'],
  dkim: ['DKIM keys and inbound checks', 'id state sinceMs listeners seals sealer'],
  connectionRules: ['connection rules', 'place id peers listeners connect'],
  receiveLimits: ['limits for all connections', 'id value'],
  roles: ['custom roles', 'id permissions'],
  tokens: ['API tokens', 'id maker scope untilMs state'],
  alarmChannels: ['alert channels', 'id kind target least'],
  erasures: ['erasures', 'id erasedAtMs isUnderWay'],
  signIn: ['sign-in', 'id secondFactor breakGlass issuer'],
  rules: ['individual rules', 'id'],
  ruleBooks: ['lists, commands and drafts of rule sets', 'id draftSavedAtMs'],
  approvals: ['approval requests', 'id act by state'],
  domainKeyDiscovery: ['domain key discovery', 'id enabled keys'],
  keyServers: ['key servers', 'id place kind server'],
  gateways: ['cluster members', 'id role site'],
  settings: ['other settings', ''],
};

const CELL_LENGTH_MAX = 40;

function titleOf(section: StateSection): string {
  const [title] = SECTIONS[section];
  return title;
}

export async function showState(context: CommandContext, at: PointInTime): Promise<void> {
  const state = await withLedger(context, (ledger) => getStateAt(new LogFold(ledger), at));
  const { ruleBook: ruleSet } = state;
  context.print(
    state,
    `state at ${formatPoint(state)}`,
    STATE_SECTIONS.map((section) => [
      '',
      `${titleOf(section)}: ${state[section].length}`,
      formatSection(state, section),
    ]),
    '',
    ruleSet
      ? [
          `rules: from position ${ruleSet.position}, ${formatTime(ruleSet.atMs)} by ${ruleSet.by}: ${ruleSet.reason}`,
          formatRules(state).trimEnd(),
        ]
      : 'rules: none',
  );
}

export async function showChanges(
  context: CommandContext,
  from: PointInTime,
  to: PointInTime,
): Promise<void> {
  if ((to?.atMs ?? Infinity) < (from?.atMs ?? 0)) throw new UsageError('--to is before --from');
  const changes = await withLedger(context, (ledger) => getChangesBetween(new LogFold(ledger), from, to));
  const ruleChanges = diffLines(formatRules(changes.from), formatRules(changes.to));
  context.print({ ...changes, ruleBook: ruleChanges }, formatChanges(changes, ruleChanges));
}

const formatRules = ({ ruleBook: ruleSet }: Changes['from']): string =>
  ruleSet ? formatRuleSource(ruleSet.book) : '';

const formatPoint = ({ position, atMs }: PastState): string =>
  `position ${position}${atMs === null ? '' : `, ${formatTime(atMs)}`}`;

function formatSection(state: PastState, section: StateSection): Lines {
  if (section === 'settings')
    return state.settings.map(({ id, ...fields }) => `${id}  ${JSON.stringify(fields)}`);
  const [, fieldNames] = SECTIONS[section];
  const fields = fieldNames.split(' ');
  const rows = state[section].map((row) => fields.map((field) => formatCell(field, row[field])));
  return rows.length > 0 && align([fields.map((field) => field.replace(/Ms$/, '')), ...rows]);
}

function formatCell(field: string, value: unknown): string {
  if (value === null || value === undefined) return '-';
  if (field.endsWith('Ms')) return formatDate(value as number);
  const text = Array.isArray(value) ? value.join(' ') : String(value);
  return text.length > CELL_LENGTH_MAX ? `${text.slice(0, CELL_LENGTH_MAX - 1)}…` : text;
}

const DIFF_SIGNS = { added: '+', removed: '-', changed: '~' };

const formatChanges = (
  { from, to, differences, streams }: Changes,
  ruleChanges: readonly string[],
): Lines => [
  `from ${formatPoint(from)}`,
  `to   ${formatPoint(to)}`,
  '',
  differences.map(({ section, id, kind, fields, events }) => [
    `${DIFF_SIGNS[kind]} ${titleOf(section)}: ${id}`,
    fields.map(
      ({ name, before, after }) => `    ${name}: ${JSON.stringify(before)} → ${JSON.stringify(after)}`,
    ),
    events.map(
      ({ actor, atMs, position, reason }) =>
        `    by ${actor}, ${formatTime(atMs)}, position ${position}${reason && `: ${reason}`}`,
    ),
  ]),
  ruleChanges.length > 0 && ['~ rules', indent('    ', ruleChanges)],
  differences.length + ruleChanges.length === 0 && 'no differences',
  streams.map(({ stream, events }) => ['', stream, indent('  ', table(events, EVENT_COLUMNS).slice(1))]),
];
