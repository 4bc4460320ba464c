/** Whether a directory is asked when a mail needs it, and what becomes of a mail while it is silent. */
import { Checkbox, TagsInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { DirectorySettings } from '../../../api/types.ts';
import { NumberField } from '../../../components/number-field.tsx';
import { RadioGroupField } from '../../../components/radio-choice.tsx';
import type { StepProps } from './server-steps.tsx';

type Lookup = NonNullable<DirectorySettings['lookup']>;

const DEFAULTS: Lookup = {
  partners: [],
  answerMinutes: 15,
  lastKnownHours: 24,
  waitMinutes: 10,
  otherwise: 'hold',
};
const TIMES = [
  ['answerMinutes', 1, 1440],
  ['lastKnownHours', 0, 720],
  ['waitMinutes', 0, 120],
] as const;

export function LookupStep({ form }: StepProps) {
  const { lookup } = form.values;
  const { t } = useTranslation();
  return (
    <>
      <Checkbox
        data-autofocus
        label={t('directories.lookup.on')}
        description={t('directories.lookup.help')}
        checked={lookup !== null}
        onChange={(event) => form.setValues({ lookup: event.currentTarget.checked ? DEFAULTS : null })}
      />
      {lookup && (
        <>
          <TagsInput
            label={t('directories.lookup.partners')}
            description={t('directories.lookup.partnersHelp')}
            placeholder={lookup.partners.length === 0 ? 'partner.example' : undefined}
            value={[...lookup.partners]}
            maxTags={200}
            acceptValueOnBlur
            onChange={form.field('lookup.partners').onChange}
          />
          {TIMES.map(([name, min, max]) => (
            <NumberField
              key={name}
              label={t(`directories.lookup.${name}`)}
              {...{ min, max }}
              {...form.field(`lookup.${name}`)}
            />
          ))}
          <RadioGroupField
            label={t('directories.lookup.otherwise')}
            {...form.field('lookup.otherwise')}
            choices={{ hold: t('directories.lookup.hold'), strictest: t('directories.lookup.strictest') }}
          />
        </>
      )}
    </>
  );
}
