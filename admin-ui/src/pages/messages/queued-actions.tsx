/** The actions on a queued copy of a message. */
import { Group } from '@mantine/core';
import { useCan } from '#ui/auth/use-session.ts';
import { ActionButtons, queueActions, useMessageActions } from './message-actions.tsx';

interface QueuedActionsProps {
  readonly queueId: string;
  /** The copy's last queue event, or undefined if there is none yet. */
  readonly last: string | undefined;
}

export function QueuedActions({ queueId, last }: QueuedActionsProps) {
  const actions = useMessageActions();
  const isWaiting = ['deferred', 'resumed', 'stopped'].includes(last ?? 'resumed');
  if (!useCan()('queue.actOnQueued') || !isWaiting) return null;
  const offered = last === undefined ? (['hold', 'delete'] as const) : queueActions(last === 'stopped');
  return (
    <Group gap="xs" mt="xs">
      <ActionButtons
        actions={actions}
        offered={offered}
        target={{ id: '', find: () => ({ queued: [{ queueId }] }) }}
      />
      {actions.dialog}
    </Group>
  );
}
