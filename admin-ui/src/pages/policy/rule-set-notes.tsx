/** What a rule book does that its author may not mean: rules that can never hold, mail that no rule is for. */
import { List } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { PolicyState } from '../../api/types.ts';
import { Notice } from '../../components/notice.tsx';

type AnalysedRuleSet = Pick<NonNullable<PolicyState['draft']>, 'book' | 'problems' | 'gaps'>;

export function RuleSetNotes({ ruleSet: { book, problems, gaps } }: { ruleSet: AnalysedRuleSet }) {
  const { t } = useTranslation();
  return (
    <>
      {problems.length > 0 && (
        <Notice tone="bad" title={t('rules.neverHold')}>
          <List size="sm">
            {problems.map(({ path, message }) => (
              <List.Item key={`${path} ${message}`}>
                <strong>{book.rules[Number(path.split('.')[1])]?.name}</strong>: {message}
              </List.Item>
            ))}
          </List>
        </Notice>
      )}
      {gaps.map(({ direction, covered }) => (
        <Notice key={direction} tone="warn" title={t(`rules.gap.${direction}.${covered}`)} />
      ))}
    </>
  );
}
