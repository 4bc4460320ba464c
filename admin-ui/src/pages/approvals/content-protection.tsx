/** The switch that guards every way to messages and passwords, and the recommendation to turn it on. */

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

/** `isOffer` is for the setup wizard, which shows it only while it is off. */
export function ContentProtectionCard({ isOffer = false }: { isOffer?: boolean }) {
  const { t } = useTranslation();
  const can = useCan();
  const { data: policy } = useQuery(
    trpc.approvals.policy.queryOptions(undefined, { enabled: can('approvals.policy') }),
  );
  const [turning, setTurning] = useState<'turnOn' | 'turnOff' | null>(null);
  if (!policy || (isOffer && policy.protectsContent)) return null;
  const isOn = policy.protectsContent;
  const maySwitch = can('approvals.setProtection');
  const isAlone = (policy.persons['change-operators'] ?? 0) < 2;
  const action = isOn ? 'turnOff' : 'turnOn';

  const save = async (reason: string): Promise<void> => {
    try {
      await api.approvals.setProtection.mutate({ enabled: turning === 'turnOn', reason });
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
          <StatusBadge tone={isOn ? 'good' : 'warn'}>
            {t(isOn ? 'contentProtection.on' : 'contentProtection.off')}
          </StatusBadge>
        </Group>
        <BodyText>{t(isOn ? 'contentProtection.isOn' : 'contentProtection.isOff')}</BodyText>
        {isAlone && isOn && <Notice tone="warn">{t('contentProtection.leftAlone')}</Notice>}
        {isAlone && !isOn && maySwitch && (
          <Notice tone="calm">
            {t('contentProtection.alone')}{' '}
            <TextLink size="sm" underline="always" to="/operators">
              {t('contentProtection.toOperators')}
            </TextLink>
          </Notice>
        )}
        {maySwitch && !isAlone && (
          <Group>
            <Button variant={isOn ? 'default' : 'filled'} onClick={() => setTurning(action)}>
              {t(`contentProtection.${action}.action`)}
            </Button>
          </Group>
        )}
      </Stack>
      <ReasonDialog
        opened={turning !== null}
        {...dialogTexts(t, `contentProtection.${turning ?? action}`)}
        dangerous={turning === 'turnOff'}
        onClose={() => setTurning(null)}
        onConfirm={save}
        invalidates={[trpc.approvals, trpc.checklist]}
      />
    </Surface>
  );
}
