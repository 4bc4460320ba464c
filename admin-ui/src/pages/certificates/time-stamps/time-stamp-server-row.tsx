/** One time stamp server: how it is asked, whom it has to lead to, and whether it answers now. */
import { Group, Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { TimeStampServerRow } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { RowButton, runs } from '../../../components/buttons.tsx';
import { ErrorNotice, Notice } from '../../../components/notice.tsx';
import { LongText, RowTitle } from '../../../components/text.tsx';
import { formatDate, formatDateTime } from '../../../components/time.tsx';
import { useAction } from '../../../components/use-action.ts';

interface LineProps {
  readonly server: TimeStampServerRow;
  onEdit(): void;
  onRemove(): void;
}

export function TimeStampServerItem({ server, onEdit, onRemove }: LineProps) {
  const { t } = useTranslation();
  const can = useCan();
  const { url, user, policy, trusted } = server;
  const trial = useAction(() => api.timeStamps.try.mutate({ url }));
  const facts = [
    ...(user === null ? [] : [t('timeStamps.signsIn', { user })]),
    ...(policy === null ? [] : [t('timeStamps.byPolicy', { policy })]),
    ...trusted.map(({ name, notAfterMs }) => t('timeStamps.trusts', { name, day: formatDate(notAfterMs) })),
  ];
  return (
    <div className="sg-row">
      <RowTitle long>{url}</RowTitle>
      <Stack gap={2} mt={4}>
        {facts.map((fact) => (
          <LongText key={fact}>{fact}</LongText>
        ))}
      </Stack>
      <Group gap="xs" mt="sm">
        <RowButton {...runs(trial)}>{t('timeStamps.try')}</RowButton>
        {can('timeStamps.set') && (
          <>
            <RowButton onClick={onEdit}>{t('timeStamps.edit')}</RowButton>
            <RowButton onClick={onRemove}>{t('timeStamps.remove.action')}</RowButton>
          </>
        )}
      </Group>
      {trial.data && (
        <Stack mt="sm">
          <Notice tone={trial.data.ok ? 'good' : 'bad'}>
            {trial.data.ok
              ? t('timeStamps.works', {
                  at: formatDateTime(trial.data.atMs),
                  authority: trial.data.authority,
                })
              : t('timeStamps.fails', { why: trial.data.why })}
          </Notice>
        </Stack>
      )}
      <ErrorNotice error={trial.error} />
    </div>
  );
}
