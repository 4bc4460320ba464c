/** The switch that restricts all access to messages and passwords, and the recommendation to turn it on. */

import { Button, Group, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api, isApiError } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { dialogTexts, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { Surface } from '#ui/components/layout.tsx';
import { TextLink } from '#ui/components/links.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { BodyText, StatusBadge } from '#ui/components/text.tsx';
import { toast } from '#ui/components/toast.tsx';

/** With `recommendOnly`, as in the setup wizard, the card is shown only while protection is off. */
export function ContentProtectionCard({ recommendOnly = false }: { recommendOnly?: boolean }) {
  const { t } = useTranslation();
  const can = useCan();
  const { data: policy } = useQuery(
    trpc.approvals.policy.queryOptions(undefined, { enabled: can('approvals.policy') }),
  );
  const [pendingAction, setPendingAction] = useState<'turnOn' | 'turnOff' | null>(null);
  if (!policy || (recommendOnly && policy.protectsContent)) return null;
  const isEnabled = policy.protectsContent;
  const canToggle = can('approvals.setProtection');
  // `persons` counts the operators who may perform each action.
  const lacksSecondApprover = (policy.persons['change-operators'] ?? 0) < 2;
  const action = isEnabled ? 'turnOff' : 'turnOn';

  const save = async (reason: string): Promise<void> => {
    try {
      await api.approvals.setProtection.mutate({ enabled: pendingAction === 'turnOn', reason });
      toast(t('consentPolicy.done'));
    } catch (error) {
      if (!isApiError(error) || error.data?.refusal !== 'needs-consent') throw error;
      toast(t('approvals.asked'));
    }
  };
  return (
    <Surface title={t('contentProtection.title')}>
      <Stack gap="sm">
        <Group>
          <StatusBadge tone={isEnabled ? 'good' : 'warn'}>
            {t(isEnabled ? 'contentProtection.on' : 'contentProtection.off')}
          </StatusBadge>
        </Group>
        <BodyText>{t(isEnabled ? 'contentProtection.isOn' : 'contentProtection.isOff')}</BodyText>
        {lacksSecondApprover && isEnabled && <Notice tone="warn">{t('contentProtection.leftAlone')}</Notice>}
        {lacksSecondApprover && !isEnabled && canToggle && (
          <Notice tone="calm">
            {t('contentProtection.alone')}{' '}
            <TextLink size="sm" underline="always" to="/operators">
              {t('contentProtection.toOperators')}
            </TextLink>
          </Notice>
        )}
        {canToggle && !lacksSecondApprover && (
          <Group>
            <Button variant={isEnabled ? 'default' : 'filled'} onClick={() => setPendingAction(action)}>
              {t(`contentProtection.${action}.action`)}
            </Button>
          </Group>
        )}
      </Stack>
      <ReasonDialog
        opened={pendingAction !== null}
        {...dialogTexts(t, `contentProtection.${pendingAction ?? action}`)}
        dangerous={pendingAction === 'turnOff'}
        onClose={() => setPendingAction(null)}
        onConfirm={save}
        invalidates={[trpc.approvals, trpc.checklist]}
      />
    </Surface>
  );
}
