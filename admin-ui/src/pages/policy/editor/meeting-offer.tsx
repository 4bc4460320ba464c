/** Offers the rule that lets meeting requests leave as they are, with the reason, while no rule asks for them. */
import { Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { Rule, RuleSet } from '../../../api/types.ts';
import { SecondaryButton } from '../../../components/buttons.tsx';
import { Notice } from '../../../components/notice.tsx';
import { BodyText } from '../../../components/text.tsx';

const exception = (name: string): Rule => ({
  name,
  when: { all: [{ direction: 'outgoing' }, { isCalendar: true }] },
  passes: [{ actions: [{ do: 'nothing' }] }],
});

function protectsRequests({ rules, meetingRequests }: RuleSet): boolean {
  if (meetingRequests !== undefined) return false; // Somebody has chosen.
  const actions = rules.flatMap(({ passes }) => passes.flatMap((pass) => pass.actions));
  const protects = actions.some((action) => action.do === 'encrypt' || action.do === 'sign');
  return protects && !JSON.stringify(rules.map(({ when }) => when)).includes('"isCalendar"');
}

export function MeetingOffer({ book, onAdd }: { book: RuleSet; onAdd(rule: Rule): void }) {
  const { t } = useTranslation();
  if (!protectsRequests(book)) return null;
  return (
    <Notice tone="calm" title={t('rules.meetings.title')}>
      <Stack gap="xs" align="flex-start">
        <BodyText>{t('rules.meetings.text')}</BodyText>
        <SecondaryButton onClick={() => onAdd(exception(t('rules.meetings.name')))}>
          {t('rules.meetings.add')}
        </SecondaryButton>
      </Stack>
    </Notice>
  );
}
