/** The evaluated rules in order, with each condition's result and the value that it saw. */
import { List, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import type { EvaluatedCondition, EvaluatedRule } from '../../api/types.ts';
import { Hint, StatusBadge } from '../../components/text.tsx';
import { type ConditionKinds, conditionKindsQuery } from './editor/condition-kinds.ts';
import { describeCondition } from './editor/describe-rule.ts';

export function EvaluatedRules({ rules }: { rules: readonly EvaluatedRule[] }) {
  const { t } = useTranslation();
  const { data: kinds } = useQuery(conditionKindsQuery);
  return (
    <Stack gap={4}>
      {rules.map(({ rule, matched, when }) => (
        <details key={rule} open={matched} className="sg-details">
          <summary>
            <StatusBadge tone={matched ? 'good' : 'none'}>
              {rule}: {t(matched ? 'dryRun.matched' : 'dryRun.notMatched')}
            </StatusBadge>
          </summary>
          {kinds && (
            <List size="sm" spacing={2} listStyleType="none" withPadding>
              <ConditionLine evaluated={when} kinds={kinds} />
            </List>
          )}
        </details>
      ))}
    </Stack>
  );
}

function ConditionLine({ evaluated, kinds }: { evaluated: EvaluatedCondition; kinds: ConditionKinds }) {
  const { t } = useTranslation();
  const tone = evaluated.holds ? 'good' : 'none';
  const result = t(evaluated.holds ? 'dryRun.holds' : 'dryRun.holdsNot');
  if ('condition' in evaluated) {
    const { condition, saw: actual } = evaluated;
    return (
      <List.Item>
        <StatusBadge tone={tone}>
          {describeCondition(condition, kinds, t)} – {result}
        </StatusBadge>
        {!('always' in condition) && (
          <Hint className="sg-saw">
            {actual === '' ? t('dryRun.sawNothing') : t('dryRun.saw', { value: describeValue(actual, t) })}
          </Hint>
        )}
      </List.Item>
    );
  }
  return (
    <List.Item>
      <StatusBadge tone={tone}>
        {t(`dryRun.group.${evaluated.group}`)} – {result}
      </StatusBadge>
      <List size="sm" spacing={2} listStyleType="none" withPadding>
        {evaluated.members.map((member, i) => (
          // biome-ignore lint/suspicious/noArrayIndexKey: the members of a group never change order.
          <ConditionLine key={i} evaluated={member} kinds={kinds} />
        ))}
      </List>
    </List.Item>
  );
}

const KEYWORDS = ['yes', 'no', 'outgoing', 'incoming', 'internal', 'none'];

/** Translates known keywords. Any other value comes from the message and is shown unchanged. */
const describeValue = (actual: string, t: TFunction): string =>
  KEYWORDS.includes(actual) ? t(`dryRun.seen.${actual}`) : actual;
