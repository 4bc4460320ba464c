/** The actions on a queued copy of a message. */
import { Group } from '@mantine/core';
import { useCan } from '#ui/auth/use-session.ts';
import { ActionButtons, ON_HOLD_ACTIONS, QUEUED_ACTIONS, useMessageActions } from './message-actions.tsx';

interface QueuedActionsProps {
  readonly queueId: string;
  /** The copy's last queue event, or undefined if there is none yet. */
  readonly lastOutcome: string | undefined;
}

export function QueuedActions({ queueId, lastOutcome }: QueuedActionsProps) {
  const actions = useMessageActions();
  const isWaiting = lastOutcome === undefined || ['deferred', 'resumed', 'stopped'].includes(lastOutcome);
  if (!useCan()('queue.actOnQueued') || !isWaiting) return null;
  const waitingActions = lastOutcome === 'stopped' ? ON_HOLD_ACTIONS : QUEUED_ACTIONS;
  const available = lastOutcome === undefined ? (['hold', 'delete'] as const) : waitingActions;
  return (
    <Group gap="xs" mt="xs">
      <ActionButtons
        actions={actions}
        available={available}
        target={{ id: '', findMessages: () => ({ queued: [{ queueId }] }) }}
      />
      {actions.dialog}
    </Group>
  );
}
