/** The break-glass account: its status, a new password for it, and any unacknowledged uses. */

import { Button, Group, Stack } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { ALL_QUERIES } from '#ui/api/query-client.ts';
import type { SignInState } from '#ui/api/types.ts';
import { useCan, useSession } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { Dialog } from '#ui/components/dialog.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatDateTime } from '#ui/components/format.tsx';
import { Surface } from '#ui/components/layout.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { RevealedSecret } from '#ui/components/revealed-secret.tsx';
import { BodyText, StatusBadge } from '#ui/components/text.tsx';
import { RevokedTokens } from '../revoked-tokens.tsx';

type CreatedAccount = Awaited<ReturnType<typeof api.signIn.makeBreakGlass.mutate>>;

export function BreakGlassCard({ state: { breakGlass, breakGlassUses: uses } }: { state: SignInState }) {
  const { t } = useTranslation();
  const can = useCan();
  const isBreakGlassSession = useSession().method === 'break-glass';
  const [action, setAction] = useState<'make' | 'renew' | 'acknowledge' | null>(null);
  const [created, setCreated] = useState<CreatedAccount | null>(null);
  const perform = async (reason: string): Promise<void> => {
    const sessions = uses.map(({ id }) => id);
    if (action === 'acknowledge') await api.signIn.acknowledgeBreakGlass.mutate({ sessions, reason });
    else setCreated(await api.signIn.makeBreakGlass.mutate({ reason }));
  };
  const createAction = breakGlass?.enabled ? 'renew' : 'make';
  const badge = (
    <StatusBadge tone={breakGlass?.enabled ? 'good' : 'none'}>
      {t(breakGlass?.enabled ? 'breakGlass.ready' : 'breakGlass.none')}
    </StatusBadge>
  );
  return (
    <Surface title={t('breakGlass.title')} aside={badge}>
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
            <SecondaryButton onClick={() => setAction(createAction)}>
              {t(`breakGlass.${createAction}`)}
            </SecondaryButton>
          </Group>
        )}
      </Stack>
      <ReasonDialog
        opened={action !== null}
        title={t(`breakGlass.${action ?? createAction}`)}
        explanation={t(`breakGlass.${action ?? createAction}Text`)}
        onClose={() => setAction(null)}
        onConfirm={perform}
        invalidates={ALL_QUERIES}
      />
      <Dialog opened={created !== null} title={t('breakGlass.title')} onClose={() => setCreated(null)}>
        <Stack>
          <Notice tone="warn">{t('breakGlass.shown', { id: created?.id })}</Notice>
          <RevokedTokens ids={created?.revokedTokens ?? []} />
          <RevealedSecret secret={created?.password ?? ''} />
          <Button onClick={() => setCreated(null)}>{t('factors.kept')}</Button>
        </Stack>
      </Dialog>
    </Surface>
  );
}
