/** How often a directory is read, when an operator is asked or warned, and into which lists it goes. */
import { TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { NumberField } from '../../../components/number-field.tsx';
import type { StepProps } from './server-steps.tsx';

const NUMBERS = [
  ['everyMinutes', 5, 10_080],
  ['vanishPercentMax', 0, 100],
  ['patienceHours', 1, 8760],
] as const;

export function ReadingStep({ form }: StepProps) {
  const { t } = useTranslation();
  return (
    <>
      {NUMBERS.map(([name, min, max]) => (
        <NumberField
          key={name}
          label={t(`directories.reading.${name}`)}
          {...{ min, max }}
          {...form.field(name)}
        />
      ))}
      {(['peopleList', 'groupsList'] as const).map((name) => (
        <TextInput
          key={name}
          label={t(`directories.reading.${name}`)}
          maxLength={60}
          required
          {...form.field(name)}
        />
      ))}
    </>
  );
}
