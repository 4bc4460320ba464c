/** The quarantined parts of a message, each with its reason, gateway, structure and actions. */

import { Group } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { trpc } from '#ui/api/query-client.ts';
import { reasonText } from '#ui/api/reasons.ts';
import type { QuarantineRow } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SubtleButton } from '#ui/components/buttons.tsx';
import { Card } from '#ui/components/layout.tsx';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { LongText } from '#ui/components/text.tsx';
import { failureText } from './failure-text.ts';
import { ActionButtons, quarantineActions, useMessageActions } from './message-actions.tsx';
import { usePreview } from './preview-dialog.tsx';
import { QuarantineOutline } from './quarantine-outline.tsx';

export function QuarantineCards({ spoolId }: { spoolId: string }) {
  const { t } = useTranslation();
  const can = useCan();
  const query = useQuery(
    trpc.queue.heldEverywhere.queryOptions({ search: spoolId }, { enabled: can('queue.heldEverywhere') }),
  );
  if (query.error) return <ErrorNotice error={query.error} />;
  // The search also finds other messages whose address or reason contains this ID.
  const parts = query.data?.rows.filter((row) => row.spoolId === spoolId);
  return parts?.map((part) => (
    <Card key={part.holdId} title={t('held.title')}>
      <LongText>
        {part.recipients.join(', ')}:{' '}
        {part.finding === undefined
          ? failureText(part.reason, t)
          : reasonText(part.findingCode, part.finding, t)}
        {part.gateway !== '' && ` (${part.gateway})`}
      </LongText>
      <QuarantineActions quarantined={[part]} />
      <PreviewButton part={part} />
      <QuarantineOutline holdId={part.holdId} />
    </Card>
  ));
}

function PreviewButton({ part }: { part: QuarantineRow }) {
  const { t } = useTranslation();
  const preview = usePreview();
  return (
    <>
      {preview.isAvailable(part) && (
        <SubtleButton style={{ alignSelf: 'flex-start' }} onClick={() => preview.open(part)}>
          {t('preview.ask.title')}
        </SubtleButton>
      )}
      {preview.dialog}
    </>
  );
}

/** The actions on the quarantined parts of a message. */
function QuarantineActions({ quarantined }: { quarantined: readonly QuarantineRow[] }) {
  const actions = useMessageActions();
  if (!useCan()('queue.actOnHeld')) return null;
  const target = { id: '', findMessages: () => ({ quarantined }) };
  return (
    <Group gap="xs">
      <ActionButtons actions={actions} available={quarantineActions(quarantined)} target={target} />
      {actions.dialog}
    </Group>
  );
}
