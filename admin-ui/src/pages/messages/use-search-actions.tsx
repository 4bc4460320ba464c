/** Offers actions on those search results that are still queued or quarantined. */

import { useTranslation } from 'react-i18next';
import type { MessageRow } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import {
  ActionButtons,
  ON_HOLD_ACTIONS,
  QUEUED_ACTIONS,
  RowActions,
  type useMessageActions,
} from './message-actions.tsx';
import { describeRow, type TrackedMessage } from './tracked-message.ts';
import { findWaitingMessages, type MessageAction } from './waiting-messages.ts';

const ACTIONS = ['release', 'retry', 'resume', 'hold', 'bounce', 'delete'] as const;

const QUARANTINED_ACTIONS: readonly MessageAction[] = ['release', 'bounce', 'delete'];

function hasStatus({ status, outcomes = [] }: TrackedMessage, wanted: MessageRow['status']): boolean {
  return status === wanted || outcomes.some((outcome) => outcome.status === wanted);
}

/** The table's props for selecting messages and acting on them. Null if no row of the page has an action. */
export function useSearchActions(
  actions: ReturnType<typeof useMessageActions>,
  pageRows: readonly TrackedMessage[] = [],
) {
  const { t } = useTranslation();
  const can = useCan();
  const canUseQueue = can('queue.actOnQueued');
  const availableActions = (row: TrackedMessage): MessageAction[] => {
    const available = [
      ...(hasStatus(row, 'quarantined') && can('queue.actOnHeld') ? QUARANTINED_ACTIONS : []),
      ...(hasStatus(row, 'on-hold') && canUseQueue ? ON_HOLD_ACTIONS : []),
      ...((hasStatus(row, 'queued') || hasStatus(row, 'deferred')) && canUseQueue ? QUEUED_ACTIONS : []),
    ];
    return ACTIONS.filter((action) => available.includes(action));
  };
  const isSelectable = (row: TrackedMessage): boolean => availableActions(row).length > 0;
  const createTargetFinder = (rows: readonly TrackedMessage[]) => async (action: MessageAction) => {
    const ids = rows.filter((row) => availableActions(row).includes(action)).map(({ id }) => id);
    const found = await findWaitingMessages(action, ids, canUseQueue);
    return { ...found, skipped: found.skipped + rows.length - ids.length };
  };
  if (!pageRows.some(isSelectable)) return null;
  return {
    isSelectable,
    rowActions: (row: TrackedMessage) => (
      <RowActions
        isMenuOnly
        actions={actions}
        label={describeRow(row, t)}
        available={availableActions(row)}
        target={{ id: row.id, findMessages: createTargetFinder([row]) }}
      />
    ),
    bulkActions: (rows: readonly TrackedMessage[], clear: () => void) => (
      <ActionButtons
        actions={actions}
        available={ACTIONS.filter((action) => rows.some((row) => availableActions(row).includes(action)))}
        target={{ id: '', findMessages: createTargetFinder(rows), onDone: clear }}
      />
    ),
  };
}
