/** What is left of the rules' protection for meeting requests: one choice for all rules. */
import { NativeSelect } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { RuleSet } from '../../../api/types.ts';
import { Card } from '../../../components/surface.tsx';
import { Hint } from '../../../components/text.tsx';

type MeetingForm = NonNullable<RuleSet['meetingRequests']>;
const FORMS: readonly MeetingForm[] = ['encrypted', 'signed', 'untouched'];

interface MeetingChoiceProps {
  readonly form: MeetingForm;
  onChange(form: MeetingForm): void;
}

export function MeetingChoice({ form, onChange }: MeetingChoiceProps) {
  const { t } = useTranslation();
  return (
    <Card title={t('meetingRequests.title')}>
      <Hint>{t('meetingRequests.text')}</Hint>
      <NativeSelect
        label={t('meetingRequests.label')}
        value={form}
        onChange={(event) => onChange(event.currentTarget.value as MeetingForm)}
        data={FORMS.map((value) => ({ value, label: t(`meetingRequests.${value}`) }))}
      />
    </Card>
  );
}
