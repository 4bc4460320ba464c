/** Prompts for a moment and shows the current page as it was then. */
import { Button, Group } from '@mantine/core';
import { type FormEvent, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { buildPointInTimeUrl, VIEWED_AT } from '#ui/api/past.ts';
import { Dialog } from '#ui/components/dialog.tsx';
import { StackForm } from '#ui/components/forms.tsx';
import { PointInTimeFields } from '#ui/components/point-in-time.tsx';
import { BodyText } from '#ui/components/text.tsx';

export default function PointInTimeDialog({ onClose }: { onClose(): void }) {
  const { t } = useTranslation();
  const [moment, setMoment] = useState(VIEWED_AT ?? '');
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    location.assign(buildPointInTimeUrl(moment));
  };
  return (
    <Dialog opened title={t('past.open')} onClose={onClose}>
      <StackForm onSubmit={submit} gap="md">
        <BodyText>{t('past.explanation')}</BodyText>
        <PointInTimeFields label={t('past.moment')} initial={moment} onChange={setMoment} />
        <Group justify="flex-end">
          <Button type="submit" disabled={moment === ''}>
            {t('past.show')}
          </Button>
        </Group>
      </StackForm>
    </Dialog>
  );
}
