/** `sealgate trace`: where a mail is, and what was decided about it. */

import type {
  MailPage,
  MailStory,
  SilentGateway,
  TraceOrigin,
} from '#node/admin/features/mail/messages/cluster-traces.ts';
import type { PlainAnswer } from '#node/admin/features/mail/messages/explain-outcome.ts';
import type { TimelineEntry } from '#node/admin/features/mail/messages/timeline.ts';
import { causeOf, MAIL_STATES, type MailRow, rowOf } from '#node/admin/features/mail/messages/trace-model.ts';
import { LEFT_WORDS } from '#node/admin/features/mail/messages/trace-terms.ts';
import { sortedRows } from '#node/admin/server/api/sorted-rows.ts';
import { CommandFailed } from './admin-client.ts';
import { type CommandContext, printable, table, timeText, UsageError } from './command.ts';
import { replayMail } from './decision-commands.ts';
import { followedPages, longList, orderIn, printRows } from './list-options.ts';
import { plainWords } from './plain-words.ts';
import { momentOrAge } from './written-time.ts';

const TRACE_ROWS = 50;
const PIECE_ROWS = 1_000; // The gateway gives no more at once.
const SORTS = { time: 'atMs', from: 'sender', to: 'recipients', state: 'state' };

export const traceList = longList(SORTS, {
  usage:
    'trace [ID [--replay]] [--search TEXT] [--from ADDRESS] [--to ADDRESS] [--since TIME] [--until TIME] [--state WORD] [--rule NAME] [--left WORD] [--server NAME]',
  does: `the last mails of all gateways that fit; or the way of one mail, with the reasons for each decision. \`--replay\` makes the decision again, with the rules of that time, and shows each condition. TEXT: words, also a message id. States: ${MAIL_STATES.join(', ')}. Left: ${LEFT_WORDS.join(', ')}`,
  options: ['search', 'from', 'to', 'since', 'until', 'state', 'rule', 'left', 'server'],
  switches: ['replay'],
  async run(context) {
    const { admin, print, words, options } = context;
    const [spoolId] = words;
    if (spoolId) {
      const { mail, silent } = await admin.query<MailStory>('mails.get', { spoolId });
      if (!mail)
        throw new CommandFailed(
          [`No mail with the id ${spoolId} is known.`, ...silent.map(silentText)].join(' '),
        );
      if (options.replay) return replayMail(mail, admin, print);
      print(mail, [...mailLines(mail), ...silentLines(silent)]);
      return true;
    }
    if (options.replay) throw new UsageError('--replay needs the id of a mail');
    const { rows, gaps } = await fittingMails(context);
    const isCluster = rows.some(({ gateways }) => gateways.length > 0);
    const cells = rows.map((r) => [
      r.spoolId,
      timeText(r.atMs),
      r.sender ?? '<>',
      r.recipients.join(' '),
      r.state,
      protectionText(r),
      ...(isCluster ? [r.gateways.map(originText).join(', ')] : []),
    ]);
    const head = ['id', 'at', 'from', 'to', 'state', 'protection', ...(isCluster ? ['gateway'] : [])];
    printRows(context, rows, table(head, cells), gaps);
    return true;
  },
});

/** The gateway goes through its traces by time; what it gives is put into any other order here. */
async function fittingMails(context: CommandContext): Promise<{ rows: MailPage['rows']; gaps: string[] }> {
  const order = orderIn(context, SORTS);
  const isOldestFirst = order === 'atMs';
  const asked = { ...filtersIn(context.options), ...(isOldestFirst && { order }) };
  const { pages, rows, isCut } = await followedPages(context, TRACE_ROWS, (before, wanted) =>
    context.admin.query<MailPage>('mails.list', { ...asked, before, limit: Math.min(wanted, PIECE_ROWS) }),
  );
  const cut = isCut ? [`the ${isOldestFirst ? 'oldest' : 'newest'} ${rows.length}; --all lists all`] : [];
  return {
    rows: order?.endsWith('atMs') ? rows : sortedRows(rows, order),
    gaps: [...cut, ...new Set(silentLines(pages.flatMap(({ silent }) => silent)))],
  };
}

function filtersIn(options: CommandContext['options']): object {
  const text = (name: string): string | undefined => (options[name] ? String(options[name]) : undefined);
  const moment = (name: string): number | undefined => {
    const given = text(name);
    return given === undefined ? undefined : momentOrAge(name, given, Date.now());
  };
  const word = (name: string, words: readonly string[]): string | undefined => {
    const given = text(name);
    if (given !== undefined && !words.includes(given))
      throw new UsageError(`--${name} is one of ${words.join(', ')}`);
    return given;
  };
  return {
    search: text('search') ?? '',
    state: word('state', MAIL_STATES) ?? null,
    left: word('left', LEFT_WORDS),
    ...{ from: text('from'), to: text('to'), rule: text('rule'), server: text('server') },
    ...{ sinceMs: moment('since'), untilMs: moment('until') },
  };
}

const CAME_IN = {
  opened: 'opened',
  'not-opened': 'could not be opened',
  valid: 'signature valid',
  gateway: "signed by the sender's gateway",
  'not-verified': 'signature NOT valid',
  around: 'signed outside the encryption',
  unchecked: 'certificate revocation not checked',
} as const;

/** How it came in when that was protected, else how it left: what was opened for its reader is not a mail "in clear". */
export function protectionText({ verdict, protections }: Pick<MailRow, 'verdict' | 'protections'>): string {
  if (verdict?.writtenIn) return `written in ${verdict.writtenIn.place}`;
  const { encryption = 'none', signature = 'none' } = verdict ?? {};
  const signed = verdict?.signedAround ? 'around' : verdict?.revocationUnknown ? 'unchecked' : signature;
  const arrived = ([encryption, signed] as const).flatMap((word) => (word === 'none' ? [] : [CAME_IN[word]]));
  return (arrived.length > 0 ? arrived : protections).join(', ');
}

/** What the rules decided; how it travelled is told by each attempt. */
const ENDS = {
  delivered: 'handed on',
  deleted: 'deleted by rule',
  hold: 'held',
  'back-to-sender': 'back to the sender',
} as const;

/** `olga: sent by accident`. */
function whoText({ by, reason }: { readonly by: string; readonly reason: string }): string {
  const name = by === 'cli' ? 'the command line' : by.replace(/^operator\//, '');
  return reason === '' ? name : `${name}: ${reason}`;
}

function originText({ name, isCopy }: TraceOrigin): string {
  return isCopy ? `${name} (copy)` : name;
}

function silentText({ name, hasCopy }: SilentGateway): string {
  return hasCopy
    ? `${name} does not answer: its mails are shown from the copy on another gateway.`
    : `${name} does not answer: its mails are missing here.`;
}

function silentLines(silent: readonly SilentGateway[]): string[] {
  return silent.map((gateway) => `!  ${silentText(gateway)}`);
}

function mailLines(mail: NonNullable<MailStory['mail']>): string[] {
  const lines = [
    `${mail.spoolId}  ${timeText(mail.atMs)}  ${mail.sender ?? '<>'}  ${mail.sizeBytes} bytes  ${mail.state}`,
  ];
  if (mail.session) {
    const { listener, zone, peerAddress, device, cloud } = mail.session;
    const proof = device
      ? `, proven by ${device.provenBy}: ${device.name}`
      : cloud
        ? `, proven as ${cloud}`
        : '';
    lines.push(`received on ${listener} (${zone}) from ${peerAddress}${proof}`);
  }
  if (mail.gateways.length > 0) lines.push(`on ${mail.gateways.map(originText).join(', ')}`);
  for (const { atMs, by } of mail.looks)
    lines.push(`${timeText(atMs)} decision replayed by ${whoText({ by, reason: '' })}`);
  const { decision } = mail;
  if (!decision) return mail.state === 'deleted' ? [...lines, '', ...mail.timeline.map(momentText)] : lines;
  const arrived = protectionText({ verdict: rowOf(mail).verdict, protections: [] });
  if (arrived !== '') lines.push(`protection on arrival: ${arrived}`);
  lines.push(
    `decided with log position ${decision.position}, rules of position ${decision.ruleBookPosition}`,
  );
  lines.push(`stages ${decision.stages.map((s) => `${s.stage} ${(s.us / 1000).toFixed(1)} ms`).join(', ')}`);
  for (const [n, r] of decision.recipients.entries()) {
    const answer = mail.answers[n];
    lines.push(
      `${r.recipient}: ${ENDS[r.end]}${r.why ? ` (${plainWords(causeOf(r))})` : ''}`,
      ...(answer ? [`  ${answerText(answer)}`] : []),
      ...r.reasons.map((x) => `  ${plainWords(x)}`),
      ...r.copies.map((c) => `  → ${c.deliverTo}: ${c.protection}`),
    );
  }
  return [...lines, '', ...mail.timeline.map(momentText)];
}

const METHODS: Readonly<Record<string, string>> = {
  smime: 'S/MIME',
  openpgp: 'OpenPGP',
  pdf: 'a PDF password',
  webmail: 'webmail',
};

/** The one thing that decided, as a sentence. */
function answerText(answer: PlainAnswer): string {
  const rule = answer.rule === '' ? 'no rule' : `the rule "${answer.rule}"`;
  switch (answer.kind) {
    case 'encrypted':
      return `Encrypted with ${METHODS[answer.method] ?? answer.method}, as ${rule} says.`;
    case 'mailbox':
      return `Put into the recipient's mailbox in webmail, as ${rule} says.`;
    case 'encrypted-before':
      return 'Not encrypted again: its sender has encrypted it.';
    case 'not-possible': {
      const missing = answer.missing.map((word) => METHODS[word] ?? word).join(', ');
      return `Not encrypted: it was not possible with ${missing}, and ${rule} says: send it unencrypted.`;
    }
    case 'not-asked':
      return `Not encrypted: ${rule} does not ask for it.`;
    case 'meeting':
      return 'Not encrypted: the setting for meeting requests says so.';
    case 'inside':
      return 'Not encrypted: it stays inside.';
    case 'held':
      return `Held${answer.rule === '' ? '' : ` by ${rule}`}: ${plainWords(answer.why)}.`;
    case 'returned':
      return `Returned to the sender: ${plainWords(answer.why)}.`;
    case 'deleted':
      return `Deleted: ${rule} says so.`;
  }
}

const MOMENTS: Readonly<Record<TimelineEntry['what'], string>> = {
  received: 'received',
  queued: 'ready to leave',
  hold: 'held',
  'back-to-sender': 'back to the sender',
  deleted: 'deleted by rule',
  'attempt-delivered': 'delivered',
  'attempt-deferred': 'deferred',
  'attempt-failed': 'failed',
  'attempt-deleted': 'deleted',
  'attempt-stopped': 'stopped',
  'attempt-resumed': 'resumed',
  'act-released': 'released',
  'act-released-past-rule': 'released despite the rule that held it',
  'act-returned': 'returned to the sender',
  'act-dropped': 'deleted',
  'mailbox-read': 'read in webmail',
  'mailbox-answered': 'answered in webmail',
  'mailbox-ended': 'deleted unread: its time in the mailbox was over',
  'mailbox-taken-back': 'taken back unread',
  'mailbox-was-read': 'not taken back: it was read already',
  'mailbox-was-gone': 'not taken back: it was gone already',
};

/** `2026-12-20 09:00:01  +1.2 s  delivered  mx.partner.example: 250 Ok  bob@partner.example` */
function momentText({ atMs, afterMs, what, recipients, host, answer, by, reason }: TimelineEntry): string {
  const after = `+${(afterMs / 1000).toFixed(1)} s`.padStart(10);
  const who = by === '' ? '' : ` by ${whoText({ by, reason })}`;
  const said = [host, printable(plainWords(answer))].filter((text) => text !== '').join(' ');
  const whom = what === 'received' ? '' : `  (${recipients.join(', ')})`;
  return `${timeText(atMs)} ${after}  ${MOMENTS[what]}${who}${said === '' ? '' : `: ${said}`}${whom}`;
}
