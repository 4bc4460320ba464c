/** `sealgate approvals`: requests that need a second operator. */
import { APPROVABLE_ACTIONS, MANDATORY_APPROVAL_ACTIONS } from '#domain/admin/approvals/approval-policy.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import texts from '#locales/en/admin/access.json' with { type: 'json' };
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Input, Output } from '#node/admin/client/api.ts';
import { arg, type Commands, command, flag, GLOBAL_OPTIONS, reason, UsageError } from '../core/command.ts';
import { formatTime, indent, type Lines, printable, table } from '../core/output.ts';

const SHORT_ID_LENGTH = 8;
const OPERATOR_OPTIONS = {
  operator: GLOBAL_OPTIONS.operator,
  operatorPasswordFile: GLOBAL_OPTIONS.operatorPasswordFile,
};

const formatArchiveSubject = ({
  custodians,
  domainKeys,
  mails,
  input,
  source,
}: Readonly<Record<string, string>>): string =>
  `keys: ${custodians}; domain keys: ${domainKeys ?? 'none'}; messages: ${mails}; input digest: ${input}; files: ${source}`;

type Row = Output<'approvals.list'>[number];

function formatSubject({ act: action, about: { change: _, ...about } }: Row): string {
  if (action === 'decrypt-archive') return formatArchiveSubject(about);
  return about.procedure ?? Object.values(about).join(' ');
}

/** Includes the used requests to which an alert may still refer. */
const isCurrent = ({ state, untilMs }: Row): boolean =>
  state === 'used' ? Date.now() < untilMs + DAY_MS : state === 'waiting' || state === 'approved';

const LABELS: Readonly<Record<string, string>> = texts.approvals.about;

function formatRequest({ id, act, about: { change, ...about }, state, decision }: Row): Lines {
  const approval = decision && `approved by ${decision.by.replace('operator/', '')}: ${decision.reason}`;
  const status = state === 'used' ? `used; ${approval ?? 'without approval'}` : (approval ?? '');
  return [
    '',
    `Request ${id.slice(0, SHORT_ID_LENGTH)}: ${texts.guardedAct[act] ?? act}${status && ` (${status})`}`,
    Object.entries(about).map(([name, value]) => printable(`    ${LABELS[name] ?? name}: ${value}`)),
    change ? indent('  ', change.split('\n')) : false,
  ];
}

export const commands: Commands = {
  'approvals list': command({
    summary: 'List pending and recently decided requests',
    supportsAt: true,
    async run({ api, print }) {
      const rows = await api.approvals.list.query();
      const { demandedFor, protectsContent } = await api.approvals.policy.query();
      const mandatory = MANDATORY_APPROVAL_ACTIONS.map((action) => `${action} (always)`);
      print(
        { rows, demandedFor, protectsContent },
        table(rows, {
          id: (r) => r.id.slice(0, SHORT_ID_LENGTH),
          state: (r) => (r.state === 'ended' ? 'expired' : r.state),
          action: (r) => r.act,
          subject: formatSubject,
          'requested by': (r) => r.askedBy,
          reason: (r) => r.reason,
          expires: (r) => formatTime(r.untilMs),
        }),
        rows.filter(isCurrent).map(formatRequest),
        '',
        `Content protection is ${protectsContent ? 'on' : 'off'}.`,
        `Four-eyes approval is required for: ${[...demandedFor, ...mandatory].join(', ')}`,
      );
    },
  }),

  'approvals approve': command({
    summary: "Approve another operator's request, for a single use",
    args: { id: arg('ID') },
    options: { reason, apply: flag("Also make the change, in the requester's name"), ...OPERATOR_OPTIONS },
    async run({ api, print }, { id, reason, apply }) {
      await api.approvals.decide.mutate({ id, decision: 'approve', reason });
      if (!apply) return print({ id, decision: 'approve' }, 'done');
      const result = await api.approvals.carryOut.mutate({ id, asApprover: true }).catch((error: Error) => {
        throw new CommandFailed(`The request is approved, but was not applied: ${error.message}`);
      });
      print(
        { id, decision: 'approve', ...result },
        'approved and applied',
        result.note !== '' && result.note,
      );
    },
  }),

  'approvals reject': command({
    summary: 'Reject a request, even if it is already approved',
    args: { id: arg('ID') },
    options: { reason },
    async run({ api, print }, { id, reason }) {
      await api.approvals.decide.mutate({ id, decision: 'decline', reason });
      print({ id, decision: 'decline' }, 'done');
    },
  }),

  'approvals apply': command({
    summary: 'Make the change of your approved request, without entering it again',
    args: { id: arg('ID') },
    options: OPERATOR_OPTIONS,
    async run({ api, print }, { id }) {
      const result = await api.approvals.carryOut.mutate({ id });
      print(result, 'done', result.note !== '' && result.note);
    },
  }),

  'approvals protect': command({
    summary: 'Turn content protection on or off',
    details:
      'Every change that can make messages or passwords reach somebody new then needs four-eyes approval and raises an alert. It needs two administrators who have each signed in and chosen a password.',
    args: { state: arg('on|off') },
    options: { reason },
    async run({ api, print }, { state, reason }) {
      if (state !== 'on' && state !== 'off') throw new UsageError('specify on or off');
      await api.approvals.setProtection.mutate({ enabled: state === 'on', reason });
      print({ protectsContent: state === 'on' }, 'done');
    },
  }),

  'approvals require': command({
    summary: 'Choose the actions that need four-eyes approval',
    details: `The actions are ${APPROVABLE_ACTIONS.join(', ')}.`,
    args: { actions: arg('ACTION,…|none') },
    options: { reason },
    async run({ api, print }, { actions, reason }) {
      const selectedActions = (
        actions === 'none' ? [] : actions.split(',')
      ) as Input<'approvals.setPolicy'>['acts'];
      const disablesProtection =
        selectedActions.length === 0 && (await api.approvals.policy.query()).protectsContent;
      await api.approvals.setPolicy.mutate({ acts: selectedActions, reason });
      print({ acts: selectedActions }, 'done', disablesProtection && 'Content protection is now off.');
    },
  }),
};
