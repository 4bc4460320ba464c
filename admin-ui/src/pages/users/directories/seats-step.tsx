/** Who gets a seat by a directory. */
import { Checkbox, TagsInput } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { directoryNamesQuery } from '../../../api/queries.ts';
import { RadioGroupField } from '../../../components/radio-choice.tsx';
import type { StepProps } from './server-steps.tsx';

export function SeatsStep({ form }: StepProps) {
  const { seats } = form.values;
  const { t } = useTranslation();
  const names = useQuery(directoryNamesQuery);
  const before = seats ?? { groups: [], takesOver: false };
  return (
    <>
      <RadioGroupField
        label={t('directories.seatsLabel')}
        value={String(seats !== null)}
        onChange={(value) => form.setValues({ seats: value === 'true' ? before : null })}
        choices={{ false: t('directories.noSeats'), true: t('directories.givesSeats') }}
      />
      {seats && (
        <>
          <TagsInput
            label={t('directories.seatGroups')}
            description={t('directories.seatGroupsHelp')}
            data={[...(names.data?.groups ?? [])]}
            value={[...seats.groups]}
            maxTags={200}
            splitChars={[]} // A group may have a comma in its name.
            acceptValueOnBlur
            onChange={form.field('seats.groups').onChange}
          />
          <Checkbox label={t('directories.takesOver')} {...form.checkbox('seats.takesOver')} />
        </>
      )}
    </>
  );
}
