/** `sealgate quarantine`: messages that await a key or a decision. In the API, `held` means quarantined. */

import { type QuarantineAction, spell } from '#domain/mail/action-spellings.ts';
import { QUARANTINE_KINDS } from '#domain/mail/quarantine/quarantine-kind.ts';
import { getOverrideKind } from '#domain/policy/overrides.ts';
import { parseQuarantineReason } from '#domain/policy/planning/quarantine-reason.ts';
import { formatFailure } from '#domain/policy/reasons.ts';
import type { Input, Output } from '#node/admin/client/api.ts';
import {
  arg,
  type CommandContext,
  type Commands,
  command,
  flag,
  option,
  optionalReason,
  optionalVariadicArg,
  reason,
  reasonRequired,
  requireOption,
  search,
  UsageError,
  variadicArg,
} from '../core/command.ts';
import { formatTime, plural, table } from '../core/output.ts';
import { listOptions, printRows, sortOrder } from '../core/paging.ts';
import { list, oneOf, orEmpty, timeOrAge } from '../core/values.ts';
import { previewCommands } from './quarantine-preview.ts';
import {
  allGateways,
  BOUNCED,
  bounceText,
  fetchMessages,
  noteMessagesElsewhere,
} from './waiting-messages.ts';

type QuarantineRequest = Omit<Input<'queue.actOnHeld'>, 'act'> & { readonly action: QuarantineAction };

const KEY_ADVICE = [
  "It is sent once you import the recipient's certificate or key: sealgate certs import FILE",
  "If the rule allows webmail or a PDF, adding an application's domain as a mail domain also sends its message.",
  'Route that domain to your mail server first, or replies may leave your network unencrypted.',
  'You can also bounce or delete the message.',
].join('\n');

/** Returns false unless every message ended as the operator intended. */
async function actOnQuarantined(
  { api, json, print }: CommandContext,
  { action, ...request }: QuarantineRequest,
  successMessage: string,
): Promise<boolean> {
  const results = await api.queue.actOnHeld.mutate({
    act: spell('quarantine', action).api,
    text: '',
    ...request,
  });
  const problems = results.flatMap(({ id, problem, outcome }) => {
    const message = problem ?? (outcome && describeUnexpectedOutcome(action, outcome));
    return message ? [`${results.length > 1 ? `${id}: ` : ''}${message}`] : [];
  });
  for (const problem of problems) console.error(problem);
  const count = results.length - problems.length;
  const { holdIds } = request;
  if (count > 0 || json)
    print(
      holdIds.length === 1 ? { holdId: holdIds[0], outcome: results[0]?.outcome } : results,
      results.length === 1 ? successMessage : `${plural(count, 'message')}: ${successMessage}`,
    );
  return problems.length === 0;
}

function describeUnexpectedOutcome(
  action: QuarantineAction,
  { end, rule, why }: NonNullable<Output<'queue.actOnHeld'>[number]['outcome']>,
): string | null {
  if (end === (action === 'bounce' ? 'bounced' : 'queued')) return null;
  if (end === 'pending') return 'The request is saved, but has not been processed yet. See sealgate trace.';
  const cause = formatFailure(why);
  const causeOrRule = cause || `rule "${rule}"`;
  if (end !== 'quarantined') return `The message was ${end}: ${causeOrRule}`;
  const override = getOverrideKind(rule);
  if (override === 'firstDecision')
    return `Still quarantined: ${cause}. With --skip-rule, only the current rules apply, so it may be sent unencrypted.`;
  if (override === 'bounce')
    return `Still quarantined: ${cause}. With --skip-rule, the bounce is sent without its subject and text.`;
  if (override === 'recipientCheck')
    return `Still quarantined: ${cause}. With --skip-rule, it is sent without the sender's confirmation.`;
  if (override) return `Still quarantined: ${cause}. Use --skip-rule to override this finding.`;
  if (rule !== null) return `Still quarantined by the rule "${rule}". Use --skip-rule to skip that rule.`;
  if (parseQuarantineReason(why) === 'recipient-key-missing')
    return `Still quarantined: ${cause}.\n${KEY_ADVICE}`;
  return `Still quarantined: ${causeOrRule}`;
}

function describePartProtection({ protection }: Output<'queue.outline'>['parts'][number]): string {
  if (!protection) return '';
  const technology = protection.technology === 'smime' ? 'S/MIME' : 'OpenPGP';
  return `${technology} ${protection.kind === 'unclear' ? 'encrypted or signed' : protection.kind}`;
}

export const commands: Commands = {
  'quarantine list': command({
    summary: 'List messages that await a key or your decision',
    options: {
      cause: option(oneOf(QUARANTINE_KINDS, 'CAUSE'), `Only this cause: ${QUARANTINE_KINDS.join(', ')}`),
      rule: option('TEXT', 'Only messages quarantined by this rule', ''),
      from: option('ADDRESS', 'Only messages from this sender', ''),
      to: option('ADDRESS', 'Only messages to this recipient', ''),
      olderThan: option(orEmpty(timeOrAge), 'Only messages older than an age (2d) or a time'),
      search,
      allGateways,
      ...listOptions({ time: 'heldAtMs', from: 'sender', to: 'recipients', reason: 'reason', why: 'reason' }),
    },
    async run(context, input) {
      const filters = {
        search: input.search,
        kind: input.cause ?? null,
        rule: input.rule,
        sender: input.from,
        recipient: input.to,
        beforeMs: input.olderThan ?? null,
        isHereOnly: !input.allGateways,
        order: sortOrder(input),
      };
      const { rows, notes, isCluster } = await fetchMessages(input.all, (paging) =>
        context.api.queue.heldEverywhere.query({ ...filters, ...paging }),
      );
      const lines = table(rows, {
        id: (r) => r.holdId,
        time: (r) => formatTime(r.heldAtMs),
        from: (r) => r.sender || '<>',
        to: (r) => r.recipients.join(' '),
        reason: (r) =>
          r.finding ?? (r.rule ? `${formatFailure(r.reason)} (${r.rule})` : formatFailure(r.reason)),
        gateway: isCluster && ((r) => r.gateway),
      });
      printRows(context, rows, lines, notes);
      if (input.allGateways) return;
      await noteMessagesElsewhere(
        context.api.queue.heldEverywhere.query({ ...filters, isHereOnly: false, limit: 1 }),
      );
    },
  }),

  'quarantine show': command({
    summary: "Show a message's addresses and parts, never its subject or text",
    args: { holdId: arg('ID') },
    async run({ api, print }, input) {
      const outline = await api.queue.outline.query(input);
      print(
        outline,
        outline.fields.map(({ name, value }) => `${name}: ${value}`),
        '',
        table(outline.parts, {
          part: (p) => `${'  '.repeat(p.depth)}${p.type}`,
          bytes: (p) => p.sizeBytes,
          protected: describePartProtection,
          file: (p) => p.name,
        }),
        outline.isCut && '…',
      );
    },
  }),

  ...previewCommands,

  'quarantine release': command({
    summary: 'Run messages through the rules again',
    args: { holdIds: variadicArg('ID') },
    options: {
      skipRule: flag('Skip the rule that quarantined the message, or override its finding, such as a virus'),
      reason: reasonRequired('with --skip-rule'),
    },
    run(context, { holdIds, skipRule, reason }) {
      if (skipRule) requireOption(reason, 'reason');
      return actOnQuarantined(
        context,
        { action: skipRule ? 'skip-rule' : 'release', holdIds, reason },
        'released and queued for delivery',
      );
    },
  }),

  'quarantine bounce': command({
    summary: 'Bounce messages, without quoting their content',
    args: { holdIds: variadicArg('ID') },
    options: { text: bounceText, reason },
    run: (context, input) => actOnQuarantined(context, { action: 'bounce', ...input }, BOUNCED),
  }),

  'quarantine delete': command({
    summary: 'Delete messages permanently. Only an author who wrote in a browser is notified',
    args: { holdIds: variadicArg('ID') },
    options: { reason },
    run: (context, input) => actOnQuarantined(context, { action: 'delete', ...input }, 'deleted'),
  }),

  'quarantine responsible': command({
    summary: 'Show or set who is notified about mail without an internal author',
    details:
      "Give each application's sender address a mailbox or an alias. Otherwise a later server's bounce may be refused, and the message still shows as delivered.",
    args: { addresses: optionalVariadicArg('ADDRESS') },
    options: { off: flag('Notify nobody'), reason: optionalReason },
    async run({ api, print }, { addresses, off, reason }) {
      if (off && addresses.length > 0) throw new UsageError('give either addresses or --off');
      if (off || addresses.length > 0) await api.queue.setResponsiblePersons.mutate({ addresses, reason });
      const saved = await api.queue.responsiblePersons.query();
      print(saved, saved.addresses.length > 0 ? saved.addresses : 'nobody is responsible');
    },
  }),

  'quarantine digest': command({
    summary: 'Show or configure the daily quarantine digest',
    options: {
      at: option('HH:MM', 'Time of day to send the digest; requires --to'),
      to: option(list('ADDRESS'), 'Recipients of the digest'),
      zone: option('NAME', "Time zone (default: this machine's)"),
      off: flag('Stop sending the digest'),
      reason: optionalReason,
    },
    async run({ api, print }, { at, to, off, reason, ...input }) {
      const zone = input.zone ?? Intl.DateTimeFormat().resolvedOptions().timeZone;
      if (off) await api.queue.setDigest.mutate({ settings: null, reason });
      else if (at !== undefined && to)
        await api.queue.setDigest.mutate({ settings: { time: at, zone, to }, reason });
      else if (at !== undefined || to) throw new UsageError('--at and --to must be given together');
      const digest = await api.queue.digest.query();
      print(
        digest,
        digest
          ? `every day at ${digest.time} (${digest.zone}) to ${digest.to.join(', ')}`
          : 'no daily digest',
      );
    },
  }),
};
