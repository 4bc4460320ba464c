/** Back to the rules that were in force before, after a look at what that changes. */
import { Button } from '@mantine/core';
import { useQuery, useQueryClient } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { PolicyState } from '../../api/types.ts';
import { useMay } from '../../auth/use-session.ts';
import { Waiting } from '../../components/query-result.tsx';
import { ReasonDialog } from '../../components/reason-dialog.tsx';
import { useToast } from '../../components/toast.tsx';
import { DraftDifference } from './draft-diff.tsx';
import { useWhoseRules } from './editor/policy-scope.ts';
import { BookNotes } from './rule-set-notes.tsx';

export function UndoButton({ state: { canUndo, version, published } }: { state: PolicyState }) {
  const { t } = useTranslation();
  const may = useMay();
  const client = useQueryClient();
  const toast = useToast();
  const whose = useWhoseRules();
  const [opened, setOpened] = useState(false);
  const before = useQuery({
    queryKey: ['policy', 'before', whose, version],
    queryFn: () => api.policy.before.query(whose),
    enabled: opened,
  });
  if (!canUndo || !may('policy.undo')) return null;
  const undo = async (reason: string): Promise<void> => {
    await api.policy.undo.mutate({ ...whose, version, reason });
    toast(t('rules.undoDone'));
    await client.invalidateQueries({ queryKey: ['policy'] });
  };
  return (
    <>
      <Button variant="default" onClick={() => setOpened(true)}>
        {t('rules.undo')}
      </Button>
      <ReasonDialog
        opened={opened}
        title={t('rules.undo')}
        explanation={t('rules.undoText')}
        action={t('rules.undo')}
        blocked={!before.data}
        onClose={() => setOpened(false)}
        onConfirm={undo}
      >
        <Waiting query={before}>
          {(told) =>
            told && (
              <>
                <BookNotes told={told} />
                <DraftDifference before={published?.source ?? ''} after={told.source} />
              </>
            )
          }
        </Waiting>
      </ReasonDialog>
    </>
  );
}
