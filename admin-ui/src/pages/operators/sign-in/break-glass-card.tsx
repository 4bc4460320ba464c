/** The break-glass account: its status, a new password for it, and any unacknowledged uses. */

import { Button, Group, Stack } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { ALL_QUERIES } from '../../../api/query-client.ts';
import type { SignInState } from '../../../api/types.ts';
import { useCan, useSession } from '../../../auth/use-session.ts';
import { SecondaryButton } from '../../../components/buttons.tsx';
import { Dialog } from '../../../components/dialog.tsx';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { formatDateTime } from '../../../components/format.tsx';
import { Surface } from '../../../components/layout.tsx';
import { Notice } from '../../../components/notice.tsx';
import { RevealedSecret } from '../../../components/revealed-secret.tsx';
import { BodyText, StatusBadge } from '../../../components/text.tsx';

export function BreakGlassCard({ state: { breakGlass, breakGlassUses: uses } }: { state: SignInState }) {
  const { t } = useTranslation();
  const can = useCan();
  const isBreakGlassSession = useSession().method === 'break-glass';
  const [action, setAction] = useState<'make' | 'renew' | 'acknowledge' | null>(null);
  const [created, setCreated] = useState<{ id: string; password: string } | null>(null);
  const perform = async (reason: string): Promise<void> => {
    const sessions = uses.map(({ id }) => id);
    if (action === 'acknowledge') await api.signIn.acknowledgeBreakGlass.mutate({ sessions, reason });
    else setCreated(await api.signIn.makeBreakGlass.mutate({ reason }));
  };
  const creating = breakGlass?.enabled ? 'renew' : 'make';
  const mark = (
    <StatusBadge tone={breakGlass?.enabled ? 'good' : 'none'}>
      {t(breakGlass?.enabled ? 'breakGlass.ready' : 'breakGlass.none')}
    </StatusBadge>
  );
  return (
    <Surface title={t('breakGlass.title')} aside={mark}>
      <Stack gap="sm">
        <BodyText>{t('breakGlass.lead')}</BodyText>
        {uses.map(({ id, address, openedAtMs }) => (
          <Notice key={id} tone="bad">
            {t('breakGlass.used', { address, time: formatDateTime(openedAtMs) })}
          </Notice>
        ))}
        {can('signIn.makeBreakGlass') && !isBreakGlassSession && (
          <Group gap="sm">
            {uses.length > 0 && (
              <Button onClick={() => setAction('acknowledge')}>{t('breakGlass.acknowledge')}</Button>
            )}
            <SecondaryButton onClick={() => setAction(creating)}>
              {t(`breakGlass.${creating}`)}
            </SecondaryButton>
          </Group>
        )}
      </Stack>
      <ReasonDialog
        opened={action !== null}
        title={t(`breakGlass.${action ?? creating}`)}
        explanation={t(`breakGlass.${action ?? creating}Text`)}
        onClose={() => setAction(null)}
        onConfirm={perform}
        invalidates={[ALL_QUERIES]}
      />
      <Dialog opened={created !== null} title={t('breakGlass.title')} onClose={() => setCreated(null)}>
        <Stack>
          <Notice tone="warn">{t('breakGlass.shown', { id: created?.id })}</Notice>
          <RevealedSecret password={created?.password ?? ''} />
          <Button onClick={() => setCreated(null)}>{t('factors.kept')}</Button>
        </Stack>
      </Dialog>
    </Surface>
  );
}
