/** The actions on the quarantined parts of a message. */
import { Group } from '@mantine/core';
import type { QuarantineRow } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { ActionButtons, quarantineActions, useMessageActions } from './message-actions.tsx';

export function QuarantineActions({ mails: quarantined }: { mails: readonly QuarantineRow[] }) {
  const actions = useMessageActions();
  if (!useCan()('queue.actOnHeld')) return null;
  const target = { id: '', find: () => ({ quarantined }) };
  return (
    <Group gap="xs">
      <ActionButtons actions={actions} offered={quarantineActions(quarantined)} target={target} />
      {actions.dialog}
    </Group>
  );
}
