/** Chooses which actions require four-eyes approval. An action can be selected only if at least two operators may perform it. */

import { Button, Checkbox, Group, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api, isApiError } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { ApprovalPolicy } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { Surface } from '#ui/components/layout.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { BodyText } from '#ui/components/text.tsx';
import { toast } from '#ui/components/toast.tsx';

export function ApprovalPolicyCard() {
  const { t } = useTranslation();
  const query = useQuery(trpc.approvals.policy.queryOptions());
  if (query.data?.protectsContent) return null;
  return (
    <Surface title={t('consentPolicy.title')}>
      <QueryResult query={query}>{(policy) => <ApprovalPolicyForm policy={policy} />}</QueryResult>
    </Surface>
  );
}

function ApprovalPolicyForm({ policy }: { policy: ApprovalPolicy }) {
  const { t } = useTranslation();
  const can = useCan();
  const [draft, setDraft] = useState<ApprovalPolicy['demandedFor'] | null>(null);
  const { demandedFor: requiredFor, acts: actions, ownActs: editableActions } = policy;
  const selected = draft ?? requiredFor;
  const isChanged = actions.some((action) => selected.includes(action) !== requiredFor.includes(action));
  const isRelaxed = requiredFor.some((action) => !selected.includes(action));
  const [saving, setSaving] = useState(false);
  // `persons` counts the operators who may perform each action.
  const canRequire = (action: string): boolean => (policy.persons[action] ?? 0) > 1;

  const save = async (reason: string): Promise<void> => {
    try {
      await api.approvals.setPolicy.mutate({ acts: [...selected], reason });
      toast(t('consentPolicy.done'));
    } catch (error) {
      if (!isApiError(error) || error.data?.refusal !== 'needs-consent') throw error;
      toast(t('approvals.asked'));
    }
    setDraft(null);
  };
  return (
    <Stack gap="sm">
      <BodyText>{t('consentPolicy.text')}</BodyText>
      {!actions.some(canRequire) && <Notice tone="calm">{t('consentPolicy.alone')}</Notice>}
      {actions.map((action) => (
        <Checkbox
          key={action}
          label={t(`guardedAct.${action}`)}
          checked={selected.includes(action)}
          description={!canRequire(action) && actions.some(canRequire) && t('consentPolicy.noSecond')}
          disabled={
            !can('approvals.setPolicy') ||
            !editableActions.includes(action) ||
            (!canRequire(action) && !requiredFor.includes(action))
          }
          onChange={({ currentTarget: { checked } }) =>
            setDraft(checked ? [...selected, action] : selected.filter((other) => other !== action))
          }
        />
      ))}
      {isChanged && (
        <Group>
          <Button onClick={() => setSaving(true)}>{t('consentPolicy.save')}</Button>
          <SecondaryButton onClick={() => setDraft(null)}>{t('cancel')}</SecondaryButton>
          <BodyText role="status">{t('consentPolicy.unsaved')}</BodyText>
        </Group>
      )}
      <ReasonDialog
        opened={saving}
        title={t('consentPolicy.saveTitle')}
        explanation={t(isRelaxed ? 'consentPolicy.less' : 'consentPolicy.more')}
        action={t('consentPolicy.save')}
        onClose={() => setSaving(false)}
        onConfirm={save}
        invalidates={[trpc.approvals]}
      />
    </Stack>
  );
}
