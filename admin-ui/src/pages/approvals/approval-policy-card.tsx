/** Chooses which actions require four-eyes approval. An action can be selected only if at least two operators may perform it. */
import { Button, Checkbox, Group, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api, isApiError } from '../../api/client.ts';
import { approvalPolicyQuery } from '../../api/queries.ts';
import type { ApprovalPolicy } from '../../api/types.ts';
import { useCan } from '../../auth/use-session.ts';
import { SecondaryButton } from '../../components/buttons.tsx';
import { ReasonDialog } from '../../components/form-dialog.tsx';
import { Surface } from '../../components/layout.tsx';
import { Notice } from '../../components/notice.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { BodyText } from '../../components/text.tsx';
import { toast } from '../../components/toast.tsx';

export function ApprovalPolicyCard() {
  const { t } = useTranslation();
  const query = useQuery(approvalPolicyQuery);
  return (
    <Surface title={t('consentPolicy.title')}>
      <QueryResult query={query}>{(policy) => <Policy policy={policy} />}</QueryResult>
    </Surface>
  );
}

function Policy({ policy }: { policy: ApprovalPolicy }) {
  const { t } = useTranslation();
  const can = useCan();
  const [draft, setRequested] = useState<ApprovalPolicy['demandedFor'] | null>(null);
  const { demandedFor, acts, ownActs, persons } = policy;
  const shown = draft ?? demandedFor;
  const isChanged = acts.some((action) => shown.includes(action) !== demandedFor.includes(action));
  const [saving, setSaving] = useState(false);
  const canRequire = (action: string): boolean => (persons[action] ?? 0) > 1;

  const save = async (reason: string): Promise<void> => {
    try {
      await api.approvals.setPolicy.mutate({ acts: [...shown], reason });
      toast(t('consentPolicy.done'));
    } catch (error) {
      if (!isApiError(error) || error.data?.refusal !== 'needs-consent') throw error;
      toast(t('approvals.asked'));
    }
    setRequested(null);
  };
  return (
    <Stack gap="sm">
      <BodyText>{t('consentPolicy.text')}</BodyText>
      {!acts.some(canRequire) && <Notice tone="calm">{t('consentPolicy.alone')}</Notice>}
      {acts.map((action) => (
        <Checkbox
          key={action}
          label={t(`guardedAct.${action}`)}
          checked={shown.includes(action)}
          description={!canRequire(action) && acts.some(canRequire) && t('consentPolicy.noSecond')}
          disabled={
            !can('approvals.setPolicy') ||
            !ownActs.includes(action) ||
            (!canRequire(action) && !demandedFor.includes(action))
          }
          onChange={({ currentTarget: { checked } }) =>
            setRequested(checked ? [...shown, action] : shown.filter((one) => one !== action))
          }
        />
      ))}
      {isChanged && (
        <Group>
          <Button onClick={() => setSaving(true)}>{t('consentPolicy.save')}</Button>
          <SecondaryButton onClick={() => setRequested(null)}>{t('cancel')}</SecondaryButton>
          <BodyText role="status">{t('consentPolicy.unsaved')}</BodyText>
        </Group>
      )}
      <ReasonDialog
        opened={saving}
        title={t('consentPolicy.saveTitle')}
        explanation={t(
          demandedFor.some((action) => !shown.includes(action)) ? 'consentPolicy.less' : 'consentPolicy.more',
        )}
        action={t('consentPolicy.save')}
        onClose={() => setSaving(false)}
        onConfirm={save}
        invalidates={[['approvals']]}
      />
    </Stack>
  );
}
