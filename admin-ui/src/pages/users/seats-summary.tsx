/** The number of seats in use, and the threshold for a warning. A seat is a user who signs or decrypts with the gateway. */

import { Group, NumberInput } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SubtleButton } from '#ui/components/buttons.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { BodyText } from '#ui/components/text.tsx';
import { useForm } from '#ui/components/use-form.ts';

export function SeatsSummary() {
  const { t } = useTranslation();
  const can = useCan();
  const [opened, setOpened] = useState(false);
  const form = useForm({ limit: '' as number | string });
  const { limit } = form.values;
  const { data, error } = useQuery(trpc.directory.seats.queryOptions());
  if (!data) return <ErrorNotice error={error} />;
  return (
    <Group gap="sm">
      <BodyText>
        {data.limit === null
          ? t('seats.taken', { count: data.taken })
          : t('seats.ofLimit', { taken: data.taken, limit: data.limit })}
      </BodyText>
      {can('directory.limitSeats') && (
        <SubtleButton
          onClick={() => {
            form.setValues({ limit: data.limit ?? '' });
            setOpened(true);
          }}
        >
          {t('seats.change')}
        </SubtleButton>
      )}
      <ReasonDialog
        needsReason={false}
        opened={opened}
        title={t('seats.title')}
        explanation={t('seats.text')}
        action={t('seats.save')}
        onClose={() => setOpened(false)}
        onConfirm={(reason) =>
          api.directory.limitSeats.mutate({ limit: limit === '' ? null : Number(limit), reason })
        }
        invalidates={[trpc.directory.seats]}
      >
        <NumberInput
          label={t('seats.limit')}
          description={t('seats.limitHelp')}
          {...form.field('limit')}
          {...INPUTS.directory.limitSeats.limit}
        />
      </ReasonDialog>
    </Group>
  );
}
