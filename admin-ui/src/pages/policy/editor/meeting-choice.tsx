/** What is left of the rules' protection for meeting requests: one choice for all rules. */
import { NativeSelect, Stack, Text } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { RuleBook } from '../../../api/types.ts';
import { Surface } from '../../../components/surface.tsx';

type MeetingForm = NonNullable<RuleBook['meetingRequests']>;
const FORMS: readonly MeetingForm[] = ['encrypted', 'signed', 'untouched'];

interface MeetingChoiceProps {
  readonly form: MeetingForm;
  onChange(form: MeetingForm): void;
}

export function MeetingChoice({ form, onChange }: MeetingChoiceProps) {
  const { t } = useTranslation();
  return (
    <Surface title={t('meetingRequests.title')}>
      <Stack gap="sm">
        <Text size="sm" c="dimmed">
          {t('meetingRequests.text')}
        </Text>
        <NativeSelect
          label={t('meetingRequests.label')}
          value={form}
          onChange={(event) => onChange(event.currentTarget.value as MeetingForm)}
          data={FORMS.map((value) => ({ value, label: t(`meetingRequests.${value}`) }))}
        />
      </Stack>
    </Surface>
  );
}
