/** Reverts to the previous rule set, after showing what changes. The API calls a rule set `book`. */

import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { POLICY_QUERIES } from '#ui/api/queries.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { PolicyState } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { MissingConversationRule } from './editor/conversations.tsx';
import { usePolicyScope } from './editor/policy-context.ts';
import { EMPTY_RULE_SET } from './editor/use-draft.ts';
import { RuleChanges } from './rule-changes.tsx';
import { ConfigurationFindings, RuleSetNotes, useConfigurationCheck } from './rule-set-findings.tsx';

export function UndoButton({ state: { canUndo, version, published } }: { state: PolicyState }) {
  const { t } = useTranslation();
  const can = useCan();
  const scope = usePolicyScope();
  const [opened, setOpened] = useState(false);
  const previous = useQuery({
    queryKey: [...trpc.policy.before.pathKey(), scope, version],
    queryFn: () => api.policy.before.query(scope),
    enabled: opened,
  });
  const check = useConfigurationCheck(opened ? previous.data?.book : undefined);
  if (!canUndo || !can('policy.undo')) return null;
  return (
    <>
      <SecondaryButton onClick={() => setOpened(true)}>{t('rules.undo')}</SecondaryButton>
      <ReasonDialog
        opened={opened}
        size="lg"
        title={t('rules.undo')}
        explanation={t('rules.undoText')}
        blocked={!previous.data || check.isLoading}
        onClose={() => setOpened(false)}
        onConfirm={(reason) => api.policy.undo.mutate({ ...scope, version, reason })}
        success={t('rules.undoDone')}
        invalidates={POLICY_QUERIES}
      >
        <QueryResult query={previous}>
          {(ruleSet) =>
            ruleSet && (
              <>
                <ConfigurationFindings check={check} />
                <RuleSetNotes ruleSet={ruleSet} />
                {ruleSet.lacksConversationRule && <MissingConversationRule draft={null} />}
                <RuleChanges before={published?.book ?? EMPTY_RULE_SET} after={ruleSet.book} />
              </>
            )
          }
        </QueryResult>
      </ReasonDialog>
    </>
  );
}
