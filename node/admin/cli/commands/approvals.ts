/** `sealgate approvals`: requests that need a second operator. */
import { ALWAYS_APPROVED_ACTIONS, APPROVABLE_ACTIONS } from '#domain/admin/approvals/approval-policy.ts';
import type { Input } from '#node/admin/client/api.ts';
import { arg, type Commands, command, GLOBAL_OPTIONS, reason } from '../core/command.ts';
import { formatTime, table } from '../core/output.ts';

const SHORT_ID_LENGTH = 8;

const decisionCommand = (decision: 'approve' | 'decline', summary: string, options = {}) =>
  command({
    summary,
    args: { id: arg('ID') },
    options: { reason, ...options },
    async run({ api, print }, { id, reason }) {
      await api.approvals.decide.mutate({ id, decision, reason });
      print({ id, decision }, 'done');
    },
  });

const archiveSubject = ({
  custodians,
  domainKeys,
  mails,
  input,
  source,
}: Readonly<Record<string, string>>): string =>
  `keys: ${custodians}; domain keys: ${domainKeys ?? 'none'}; messages: ${mails}; input digest: ${input}; files: ${source}`;

export const commands: Commands = {
  'approvals list': command({
    summary: 'List pending and recently decided requests',
    supportsAt: true,
    async run({ api, print }) {
      const rows = await api.approvals.list.query();
      const { demandedFor } = await api.approvals.policy.query();
      print(
        { rows, demandedFor },
        table(rows, {
          id: (r) => r.id.slice(0, SHORT_ID_LENGTH),
          state: (r) => r.state,
          action: (r) => r.act,
          subject: (r) =>
            r.act === 'decrypt-archive' ? archiveSubject(r.about) : Object.values(r.about).join(' '),
          'requested by': (r) => r.askedBy,
          reason: (r) => r.reason,
          expires: (r) => formatTime(r.untilMs),
        }),
        `Four-eyes approval is required for: ${[...demandedFor, ...ALWAYS_APPROVED_ACTIONS.map((act) => `${act} (always)`)].join(', ')}`,
      );
    },
  }),

  'approvals approve': decisionCommand('approve', "Approve another operator's request, for a single use", {
    operator: GLOBAL_OPTIONS.operator,
    operatorPasswordFile: GLOBAL_OPTIONS.operatorPasswordFile,
  }),
  'approvals reject': decisionCommand('decline', 'Reject a request, even if it is already approved'),

  'approvals require': command({
    summary: 'Choose the actions that need four-eyes approval',
    details: `The actions are ${APPROVABLE_ACTIONS.join(', ')}.`,
    args: { actions: arg('ACTION,…|none') },
    options: { reason },
    async run({ api, print }, { actions, reason }) {
      const acts = (actions === 'none' ? [] : actions.split(',')) as Input<'approvals.setPolicy'>['acts'];
      await api.approvals.setPolicy.mutate({ acts, reason });
      print({ acts }, 'done');
    },
  }),
};
