/** Prompts for a moment and shows the current page as it was then. */
import { Button, Group } from '@mantine/core';
import { type FormEvent, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { urlAt, VIEWED_AT } from '../api/past.ts';
import { Dialog } from '../components/dialog.tsx';
import { StackForm } from '../components/forms.tsx';
import { PointInTimeFields } from '../components/point-in-time.tsx';
import { BodyText } from '../components/text.tsx';

export default function PointInTimeDialog({ onClose }: { onClose(): void }) {
  const { t } = useTranslation();
  const [moment, setMoment] = useState(VIEWED_AT ?? '');
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    location.assign(urlAt(moment));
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
