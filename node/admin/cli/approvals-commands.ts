/** `sealgate approvals …`: what waits for the consent of a second operator, and for what it is demanded. */
import { APPROVABLE_ACTIONS } from '#domain/admin/approvals/approval-policy.ts';
import { UsageError, needed, table, timeText, type Command } from './command.ts';
import { type ApprovalRow, type ConsentPolicy } from '#node/admin/features/access/approvals/approvals-service.ts';

const SHORT_ID_CHARS = 8;

export const approvalsList: Command = {
  usage: 'approvals',
  does: 'requests of operators that a second one has to approve, and those decided lately',
  async run({ admin, print }) {
    const rows = await admin.query<ApprovalRow[]>('approvals.list');
    const { demandedFor } = await admin.query<ConsentPolicy>('approvals.policy');
    const cells = rows.map((row) => [
      row.id.slice(0, SHORT_ID_CHARS),
      row.state,
      row.act,
      Object.values(row.about).join(' '),
      row.askedBy,
      row.reason,
      timeText(row.untilMs),
    ]);
    print({ rows, demandedFor }, [
      ...table(['id', 'state', 'what', 'about', 'asked by', 'why', 'ends'], cells),
      `Two persons have to agree to: ${demandedFor.join(', ') || 'nothing'}`,
    ]);
    return true;
  },
};

function deciding(decision: 'approve' | 'decline', usage: string, does: string): Command {
  return {
    usage,
    does,
    options: ['reason'],
    async run(context) {
      const [id] = context.words;
      if (!id) throw new UsageError('the id of a request is needed');
      await context.admin.change('approvals.decide', { id, decision, reason: needed(context, 'reason') });
      context.print({ id, decision }, ['done']);
      return true;
    },
  };
}

export const approvalsDecide = {
  approve: deciding(
    'approve',
    'approvals approve ID --reason TEXT --operator NAME --operator-password-file FILE',
    'lets who asked do it, once; you have to be another operator',
  ),
  decline: deciding('decline', 'approvals decline ID --reason TEXT', 'ends a request, also an approved one'),
};

export const approvalsDemand: Command = {
  usage: 'approvals demand ACTS|none --reason TEXT',
  does: `for what two persons have to agree; ACTS: ${APPROVABLE_ACTIONS.join(', ')}`,
  options: ['reason'],
  async run(context) {
    const [acts] = context.words;
    if (!acts) throw new UsageError('acts, or none, are needed');
    const wanted = acts === 'none' ? [] : acts.split(',');
    await context.admin.change('approvals.setPolicy', { acts: wanted, reason: needed(context, 'reason') });
    context.print({ acts: wanted }, ['done']);
    return true;
  },
};
