/** The gateway's findings about a rule set: configuration that it lacks, and likely mistakes. */

import { List } from '@mantine/core';
import { skipToken, useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { previewKey, trpc } from '#ui/api/query-client.ts';
import { problemText } from '#ui/api/reasons.ts';
import type { PolicyState } from '#ui/api/types.ts';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { AlertList } from '#ui/pages/system/alerts/alert-text.tsx';
import { usePolicyScope } from './editor/policy-context.ts';

type AnalysedRuleSet = Pick<NonNullable<PolicyState['draft']>, 'book' | 'problems' | 'gaps'>;

/** Asks the gateway whether a recipient without a key can open what the rule set sends. */
export function useConfigurationCheck(ruleSet: AnalysedRuleSet['book'] | undefined) {
  const scope = usePolicyScope();
  return useQuery({
    queryKey: previewKey(trpc.policy.check, scope, ruleSet),
    queryFn: ruleSet ? () => api.policy.check.mutate({ ...scope, book: ruleSet }) : skipToken,
    // The operator may have fixed a finding on another page since the dialog was last open.
    staleTime: 0,
    gcTime: 0,
  });
}

export function ConfigurationFindings({ check }: { check: ReturnType<typeof useConfigurationCheck> }) {
  return (
    <>
      <ErrorNotice error={check.error} />
      <AlertList alerts={check.data ?? []} currentPage="/rules" />
    </>
  );
}

/** The name of the rule at a path such as `rules.3.when`. */
function findRuleName({ rules }: AnalysedRuleSet['book'], path: string): string | undefined {
  const [, index] = path.split('.');
  return rules[Number(index)]?.name;
}

/** Warns of likely mistakes in a rule set: rules that can never match, and mail that no rule covers. */
export function RuleSetNotes({ ruleSet: { book: ruleSet, problems, gaps } }: { ruleSet: AnalysedRuleSet }) {
  const { t } = useTranslation();
  return (
    <>
      {problems.length > 0 && (
        <Notice tone="bad" title={t('rules.neverHold')}>
          <List size="sm">
            {problems.map((problem) => (
              <List.Item key={`${problem.path} ${problem.message}`}>
                <strong>{findRuleName(ruleSet, problem.path) ?? t('rules.settings')}</strong>:{' '}
                {problemText(problem, t)}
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
