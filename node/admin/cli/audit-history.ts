/** `sealgate audit state` and `sealgate audit diff`: the gateway at a past moment, and what changed between two. */

import { lineDifference } from '#node/admin/audit/line-difference.ts';
import { LogFold } from '#node/admin/audit/log-fold.ts';
import { MomentError } from '#node/admin/audit/moment.ts';
import { type Changes, changesBetween, type PastState, stateAt } from '#node/admin/audit/past-state.ts';
import type { ChangeRow } from '#node/admin/audit/row-causes.ts';
import { ruleSourceOf } from '#node/admin/features/policy/rules/rule-source.ts';
import { type LedgerClient, ledgerClient } from '#node/storage/ledger/client.ts';
import { STATE_SECTIONS, type StateSection } from '#projections/gateway-state.ts';
import { CommandFailed, noGateway } from './admin-client.ts';
import { type Command, type CommandContext, needed, table, timeText, UsageError } from './command.ts';
import { momentOf } from './past-moment.ts';

const LEDGER_WAIT_MS = 1000; // A person waits; a ledger that starts again is back in that time.

/** Runs with the ledger of the running gateway. */
export async function withLedger<T>(
  { layout }: CommandContext,
  ask: (ledger: LedgerClient) => Promise<T>,
): Promise<T> {
  const ledger = ledgerClient(layout.ledgerSocket, LEDGER_WAIT_MS);
  try {
    return await ask(ledger);
  } catch (error) {
    if (error instanceof MomentError) throw new CommandFailed(`There is no such moment: ${error.message}.`);
    if ((error as { code?: unknown }).code === 'disconnected') throw noGateway(layout);
    throw error;
  } finally {
    ledger.close();
  }
}

const NAMES: Readonly<Record<StateSection, string>> = {
  organisations: 'organisations',
  mailDomains: 'mail domains',
  people: 'people',
  directory: 'imported lists of people',
  directories: 'directories that are read',
  clientCertificates: 'certificates of mail programs in directories',
  deputies: 'deputies of absent people',
  certificates: 'certificates',
  partnerKeys: "partners' OpenPGP keys",
  partners: 'partners',
  reach: 'assigned keys and tags',
  keys: 'our keys',
  authorities: 'our certificate authorities',
  anchors: 'trusted certificate authorities',
  operators: 'operators',
  consent: 'what two persons have to agree to',
  pdfPairs: 'PDF passwords',
  pdfInvitations: 'open invitations to choose a PDF password',
  pdfSignIns: 'sign-ins to the PDF portal',
  pdfSettings: 'PDF settings',
  webmailAccounts: 'webmail accounts',
  webmailServers: 'webmail servers',
  webmailSettings: 'webmail settings',
  noticeTexts: 'texts of notices',
  timeStampServers: 'time stamp servers',
  externalIssuers: 'other authorities that issue',
  externalRequests: 'requests to other authorities',
  cloudServers: 'mail servers in the cloud',
  devices: 'devices and relays',
  dkim: 'DKIM keys, and what is checked of mail from outside',
  connectionRules: 'connection rules',
  receiveLimits: 'limits for all connections',
  roles: 'own roles',
  tokens: 'tokens of the API',
  alarmChannels: 'channels of alarms',
  erasures: 'erasures',
  signIn: 'sign-in',
  rules: 'single rules',
  ruleBooks: 'lists, commands and drafts of rule books',
  approvals: 'requests for approval',
  keyServers: 'key servers',
  gateways: 'gateways of the cluster',
  settings: 'other settings',
};

/** The columns that people look for; `--json` has all. */
const COLUMNS: Readonly<Record<Exclude<StateSection, 'settings'>, readonly string[]>> = {
  organisations: ['id', 'rulesPosition'],
  mailDomains: [
    'id',
    'organisation',
    'enrolAtFirstNeed',
    'certificatesPerPerson',
    'language',
    'recipientCheck',
    'published',
    'sinceMs',
  ],
  directory: ['id', 'attributes', 'groups'],
  people: ['id', 'name', 'signatureCertificate', 'encryptionCertificate', 'openPgpKey'],
  directories: ['id', 'servers', 'everyMinutes', 'seats', 'isStarted'],
  clientCertificates: ['id', 'certificates'],
  deputies: ['id', 'deputy', 'fromMs', 'untilMs', 'keepsMail', 'withPrivate'],
  certificates: ['id', 'addresses', 'usages', 'trust', 'revoked', 'notAfterMs', 'origin'],
  partnerKeys: ['id', 'addresses', 'usages', 'trust', 'expiresAtMs', 'origin'],
  partners: ['id', 'profile', 'announced'],
  reach: ['id', 'keys', 'tagMark'],
  keys: ['id', 'owner', 'technology', 'usage', 'state'],
  authorities: ['id', 'subject', 'crlNumber', 'revokedSerials', 'notAfterMs'],
  anchors: ['id', 'subject', 'notAfterMs'],
  operators: ['id', 'name', 'roles', 'state'],
  consent: ['id'],
  pdfPairs: ['id', 'origin', 'sinceMs', 'expiresAtMs', 'untilMs', 'passwords'],
  pdfInvitations: ['id', 'invitedBy', 'expiresAtMs'],
  pdfSignIns: ['id', 'signedInAtMs', 'failures', 'lockEndsAtMs'],
  pdfSettings: ['id', 'company', 'passwordPer', 'form', 'bits', 'delivery', 'encryption'],
  webmailAccounts: ['id', 'state', 'openedAtMs', 'passwordAtMs', 'ownPasswordAtMs'],
  webmailServers: ['id', 'host', 'port', 'sinceMs'],
  webmailSettings: ['id', 'url', 'keepDays', 'secondFactor'],
  noticeTexts: ['id'],
  timeStampServers: ['id', 'user', 'policy'],
  externalIssuers: ['id', 'protocol', 'url', 'user'],
  externalRequests: ['id', 'state', 'issuer', 'why'],
  cloudServers: ['id', 'kind', 'domains', 'returns'],
  devices: ['id', 'senders', 'isOn'],
  dkim: ['id', 'state', 'sinceMs', 'listeners', 'seals', 'sealer'],
  connectionRules: ['place', 'id', 'peers', 'listeners', 'connect'],
  receiveLimits: ['id', 'value'],
  roles: ['id', 'permissions'],
  tokens: ['id', 'maker', 'scope', 'untilMs', 'state'],
  alarmChannels: ['id', 'kind', 'target', 'least'],
  erasures: ['id', 'erasedAtMs', 'isUnderWay'],
  signIn: ['id', 'secondFactor', 'breakGlass', 'issuer'],
  rules: ['id'],
  ruleBooks: ['id', 'draftSavedAtMs'],
  approvals: ['id', 'act', 'by', 'state'],
  keyServers: ['id', 'place', 'kind', 'server'],
  gateways: ['id', 'role', 'site'],
};

const CELL_CHARS_MAX = 40;

function cellOf(name: string, value: unknown): string {
  if (value === null || value === undefined) return '-';
  if (name.endsWith('Ms')) return timeText(value as number).slice(0, 10);
  const text = Array.isArray(value) ? value.join(' ') : String(value);
  return text.length > CELL_CHARS_MAX ? `${text.slice(0, CELL_CHARS_MAX - 1)}…` : text;
}

const momentText = ({ position, atMs }: PastState): string =>
  `position ${position}${atMs === null ? '' : `, ${timeText(atMs)}`}`;

function stateLines(state: PastState): string[] {
  const lines = [`state at ${momentText(state)}`];
  for (const section of STATE_SECTIONS) {
    if (section === 'settings') {
      const rows = state.settings.map(({ id, ...fields }) => `${id}  ${JSON.stringify(fields)}`);
      lines.push('', `${NAMES.settings}: ${rows.length}`, ...rows);
      continue;
    }
    const rows = state[section].map((row) => COLUMNS[section].map((name) => cellOf(name, row[name])));
    const head = COLUMNS[section].map((name) => name.replace(/Ms$/, ''));
    lines.push('', `${NAMES[section]}: ${rows.length}`, ...(rows.length > 0 ? table(head, rows) : []));
  }
  const { ruleBook } = state;
  if (!ruleBook) return [...lines, '', 'rules: none'];
  const { position, atMs, by, reason, book } = ruleBook;
  const published = `rules: of position ${position}, ${timeText(atMs)} by ${by}: ${reason}`;
  return [...lines, '', published, ruleSourceOf(book).trimEnd()];
}

export const auditState: Command = {
  usage: 'audit state [--at TIME|POSITION]',
  does: 'the gateway as it was then: rules, people, domains, certificates, keys, authorities, operators',
  options: ['at'],
  async run(context) {
    const moment = momentOf(String(context.options.at ?? 'now'));
    const state = await withLedger(context, (ledger) => stateAt(new LogFold(ledger), moment));
    context.print(state, stateLines(state));
    return true;
  },
};

function ruleBookChanges({ from, to }: Changes): string[] {
  const before = from.ruleBook ? ruleSourceOf(from.ruleBook.book) : '';
  const after = to.ruleBook ? ruleSourceOf(to.ruleBook.book) : '';
  return lineDifference(before, after).map((line) => `${line.kind === 'added' ? '+' : '-'} ${line.text}`);
}

const MARKS = { added: '+', removed: '-', changed: '~' };

const causeText = ({ actor, atMs, position, reason }: ChangeRow): string =>
  `by ${actor}, ${timeText(atMs)}, position ${position}${reason === '' ? '' : `: ${reason}`}`;

function changeLines(changes: Changes, ruleBook: readonly string[]): string[] {
  const lines = [`from ${momentText(changes.from)}`, `to   ${momentText(changes.to)}`, ''];
  for (const { section, id, kind, fields, events } of changes.differences) {
    const what = fields.map((f) => `${f.name}: ${JSON.stringify(f.before)} → ${JSON.stringify(f.after)}`);
    lines.push(
      `${MARKS[kind]} ${NAMES[section]}: ${id}`,
      ...[...what, ...events.map(causeText)].map((text) => `    ${text}`),
    );
  }
  if (ruleBook.length > 0) lines.push('~ rules', ...ruleBook.map((line) => `    ${line}`));
  if (changes.differences.length + ruleBook.length === 0) lines.push('nothing differs');
  for (const { stream, events } of changes.streams) {
    const cells = events.map((e) => [`  ${e.position}`, timeText(e.atMs), e.kind, e.actor, e.reason]);
    lines.push('', stream, ...table(['  position', 'at', 'event', 'who', 'why'], cells).slice(1));
  }
  return lines;
}

export const auditDiff: Command = {
  usage: 'audit diff --from TIME|POSITION [--to TIME|POSITION]',
  does: 'what changed between two moments: who, when and why; the rules line by line',
  options: ['from', 'to'],
  async run(context) {
    const from = momentOf(needed(context, 'from'));
    const to = momentOf(String(context.options.to ?? 'now'));
    if ((to?.atMs ?? Infinity) < (from?.atMs ?? 0)) throw new UsageError('--to is before --from');
    const changes = await withLedger(context, (ledger) => changesBetween(new LogFold(ledger), from, to));
    const ruleBook = ruleBookChanges(changes);
    context.print({ ...changes, ruleBook }, changeLines(changes, ruleBook));
    return true;
  },
};
