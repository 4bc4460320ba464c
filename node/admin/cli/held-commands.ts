/** `sealgate queue held` and what is done with held mails: looked at, released, returned, deleted; several at once. */
import type { DigestSettings } from '#domain/mail/held-digest.ts';
import { HELD_KINDS } from '#domain/mail/held-kind.ts';
import type { MailOutline, OutlinePart } from '#domain/mail/mail-outline.ts';
import type {
  ActEnd,
  HeldAct,
  HeldEverywhere,
  ReleaseOutcome,
} from '#node/admin/features/mail/queue/queue-types.ts';
import {
  type Command,
  type CommandContext,
  counted,
  needed,
  table,
  timeText,
  UsageError,
} from './command.ts';
import { longList, printRows } from './list-options.ts';
import { plainWords } from './plain-words.ts';
import { waitingRows } from './waiting-rows.ts';
import { momentOrAge } from './written-time.ts';

const SORTS = { time: 'heldAtMs', from: 'sender', to: 'recipients', why: 'reason' };

export const queueHeld = longList(SORTS, {
  usage:
    'queue held [--all-gateways] [--why WORD] [--rule TEXT] [--from ADDRESS] [--to ADDRESS] [--older-than 2d]' +
    ' [--search TEXT]',
  does: `mails that wait for a key or for your decision; WORD is one of ${HELD_KINDS.join(', ')}`,
  options: ['why', 'rule', 'from', 'to', 'older-than', 'search'],
  switches: ['all-gateways'],
  async run(context) {
    const { options } = context;
    const given = (name: string): string => String(options[name] ?? '');
    const kind = options.why ?? null;
    if (kind !== null && !HELD_KINDS.some((word) => word === kind))
      throw new UsageError(`--why is one of ${HELD_KINDS.join(', ')}`);
    const age = given('older-than');
    const { rows, gaps } = await waitingRows<HeldEverywhere>(context, SORTS, 'queue.heldEverywhere', {
      search: given('search'),
      kind,
      rule: given('rule'),
      sender: given('from'),
      recipient: given('to'),
      beforeMs: age === '' ? null : momentOrAge('older-than', age, Date.now()),
      isHereOnly: options['all-gateways'] !== true,
    });
    const isCluster = rows.some(({ gateway }) => gateway !== '');
    const cells = rows.map((r) => [
      r.holdId,
      timeText(r.heldAtMs),
      r.sender || '<>',
      r.recipients.join(' '),
      r.rule ? `${plainWords(r.reason)} (${r.rule})` : plainWords(r.reason),
      ...(isCluster ? [r.gateway] : []),
    ]);
    const head = ['id', 'at', 'from', 'to', 'why', ...(isCluster ? ['gateway'] : [])];
    printRows(context, rows, table(head, cells), gaps);
    return true;
  },
});

export const queueLook: Command = {
  usage: 'queue look HOLD-ID',
  does: 'where a held mail comes from and goes, and its parts; never its text or subject',
  async run({ admin, print, words }) {
    const [holdId] = words;
    if (!holdId) throw new UsageError('the id of a held mail is needed');
    const outline = await admin.query<MailOutline>('queue.outline', { holdId });
    const parts = outline.parts.map((part) => [
      `${'  '.repeat(part.depth)}${part.type}`,
      String(part.sizeBytes),
      protectionText(part),
      part.name,
    ]);
    print(outline, [
      ...outline.fields.map(({ name, value }) => `${name}: ${value}`),
      '',
      ...table(['part', 'bytes', 'protected', 'file'], parts),
      ...(outline.isCut ? ['…'] : []),
    ]);
    return true;
  },
};

function protectionText({ protection }: OutlinePart): string {
  if (protection === null) return '';
  const { technology, kind } = protection;
  return `${technology === 'smime' ? 'S/MIME' : 'OpenPGP'} ${kind === 'unclear' ? 'encrypted or signed' : kind}`;
}

export const queueRelease: Command = {
  usage: 'queue release ID… [--past-rule] [--reason TEXT]',
  does: 'runs quarantined messages through the rules again; --past-rule skips the rule that quarantined them',
  options: ['reason'],
  switches: ['past-rule'],
  run: (context) =>
    act(
      context,
      context.options['past-rule'] === true ? 'pastRule' : 'release',
      'released and queued for delivery',
    ),
};

export const queueReturn: Command = {
  usage: 'queue return ID… --reason TEXT [--text TEXT]',
  does: 'returns held mails: the sender gets a delivery report, with your --text if you give one; nothing is quoted',
  options: ['reason', 'text'],
  run: (context) => act(context, 'sendBack', 'returned to the sender'),
};

export const queueDrop: Command = {
  usage: 'queue drop ID… --reason TEXT',
  does: 'removes held mails for good; nobody is told',
  options: ['reason'],
  run: (context) => act(context, 'drop', 'removed'),
};

/** Returns false unless every message ended as the operator intended. */
async function act(context: CommandContext, what: HeldAct, done: string): Promise<boolean> {
  const { admin, words, options, print } = context;
  if (words.length === 0) throw new UsageError('the id of a held mail is needed');
  const isOptional = what === 'release' && words.length === 1;
  const reason = isOptional ? String(options.reason ?? '') : needed(context, 'reason');
  const text = String(options.text ?? '');
  const ends = await admin.change<ActEnd[]>('queue.actOnHeld', { act: what, holdIds: words, reason, text });
  const problems = ends.flatMap(({ id, problem, outcome }) => {
    const said = problem ?? (outcome && setback(what, outcome));
    return said ? [`${ends.length > 1 ? `${id}: ` : ''}${said}`] : [];
  });
  for (const problem of problems) console.error(problem);
  const count = ends.length - problems.length;
  const lines = ends.length === 1 ? [done] : [`${counted(count, 'mail', 'mails')}: ${done}`];
  const json = words.length === 1 ? { holdId: words[0], outcome: ends[0]?.outcome } : ends;
  if (count > 0 || options.json) print(json, lines);
  return problems.length === 0;
}

/** Null when the outcome is the intended one. */
function setback(what: HeldAct, { end, rule, why }: ReleaseOutcome): string | null {
  if (end === (what === 'sendBack' ? 'bounced' : 'queued')) return null;
  if (end === 'pending') return 'The request is saved, but has not been processed yet. See sealgate trace.';
  if (end === 'quarantined' && rule !== null)
    return `Still quarantined by the rule "${rule}". Use --past-rule to skip that rule.`;
  return `${end === 'quarantined' ? 'Still quarantined' : `The message was ${end}`}: ${plainWords(why) || `rule "${rule}"`}`;
}

export const queueDigest: Command = {
  usage: 'queue digest [--at HH:MM --to ADDRESSES] [--zone NAME] [--off] [--reason TEXT]',
  does: 'a daily mail about held mails to these addresses, separated by commas; --off ends it; without options, how it is set',
  options: ['at', 'to', 'zone', 'reason'],
  switches: ['off'],
  async run({ admin, options, print }) {
    const { at, to, off } = options;
    if (off === true || at !== undefined || to !== undefined) {
      if (off !== true && (at === undefined || to === undefined))
        throw new UsageError('--at and --to belong together');
      const zone = String(options.zone ?? Intl.DateTimeFormat().resolvedOptions().timeZone);
      const settings = {
        time: String(at),
        zone,
        to: String(to)
          .split(/[\s,;]+/)
          .filter(Boolean),
      };
      const reason = String(options.reason ?? '');
      await admin.change('queue.setDigest', { settings: off === true ? null : settings, reason });
    }
    const set = await admin.query<DigestSettings | null>('queue.digest', undefined);
    print(set, [set ? `every day at ${set.time} (${set.zone}) to ${set.to.join(', ')}` : 'no daily mail']);
    return true;
  },
};
