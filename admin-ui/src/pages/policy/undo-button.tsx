/** Back to the rules that were in force before, after a look at what that changes. */
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { PolicyState } from '../../api/types.ts';
import { useCan } from '../../auth/use-session.ts';
import { SecondaryButton } from '../../components/buttons.tsx';
import { ReasonDialog } from '../../components/form-dialog.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { DraftDiff } from './draft-diff.tsx';
import { usePolicyScope } from './editor/policy-scope.ts';
import { RuleSetNotes } from './rule-set-notes.tsx';

export function UndoButton({ state: { canUndo, version, published } }: { state: PolicyState }) {
  const { t } = useTranslation();
  const can = useCan();
  const whose = usePolicyScope();
  const [opened, setOpened] = useState(false);
  const before = useQuery({
    queryKey: ['policy', 'before', whose, version],
    queryFn: () => api.policy.before.query(whose),
    enabled: opened,
  });
  if (!canUndo || !can('policy.undo')) return null;
  return (
    <>
      <SecondaryButton onClick={() => setOpened(true)}>{t('rules.undo')}</SecondaryButton>
      <ReasonDialog
        opened={opened}
        title={t('rules.undo')}
        explanation={t('rules.undoText')}
        blocked={!before.data}
        onClose={() => setOpened(false)}
        onConfirm={(reason) => api.policy.undo.mutate({ ...whose, version, reason })}
        success={t('rules.undoDone')}
        invalidates={[['policy']]}
      >
        <QueryResult query={before}>
          {(ruleSet) =>
            ruleSet && (
              <>
                <RuleSetNotes ruleSet={ruleSet} />
                <DraftDiff before={published?.source ?? ''} after={ruleSet.source} />
              </>
            )
          }
        </QueryResult>
      </ReasonDialog>
    </>
  );
}
