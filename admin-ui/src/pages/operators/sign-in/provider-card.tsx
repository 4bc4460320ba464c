/** The organisation's identity provider. */

import { Group, Stack } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { ALL_QUERIES } from '#ui/api/query-client.ts';
import type { SignInState } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { Surface } from '#ui/components/layout.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { BodyText, Caption } from '#ui/components/text.tsx';
import { ProviderDialog } from './provider-dialog.tsx';

export function ProviderCard({ provider }: Pick<SignInState, 'provider'>) {
  const { t } = useTranslation();
  const can = useCan();
  const [action, setAction] = useState<'set' | 'remove' | null>(null);
  const onClose = () => setAction(null);
  return (
    <Surface title={t('provider.title')}>
      <Stack gap="sm" className="sg-long">
        <BodyText>
          {provider ? `${provider.name} · ${provider.issuer} · ${provider.clientId}` : t('provider.lead')}
        </BodyText>
        {provider?.roles.map(({ value, role }) => (
          <Caption key={`${value} ${role}`}>
            {provider.rolesClaim} = {value}: {t(`role.${role}`, role)}
          </Caption>
        ))}
        {provider?.checkAccounts && <Caption>{t('sso.checksOn', { hours: provider.graceHours })}</Caption>}
        {provider?.checkAccounts === false && <Notice tone="warn">{t('sso.checksOff')}</Notice>}
        {can('signIn.setProvider') && (
          <Group gap="sm">
            <SecondaryButton onClick={() => setAction('set')}>
              {t(provider ? 'provider.change' : 'provider.add')}
            </SecondaryButton>
            {provider && (
              <SecondaryButton onClick={() => setAction('remove')}>{t('provider.remove')}</SecondaryButton>
            )}
          </Group>
        )}
      </Stack>
      {action === 'set' && <ProviderDialog provider={provider} onClose={onClose} />}
      <ReasonDialog
        opened={action === 'remove'}
        title={t('provider.remove')}
        explanation={t('provider.removeText')}
        dangerous
        onClose={onClose}
        onConfirm={(reason) => api.signIn.removeProvider.mutate({ reason })}
        invalidates={ALL_QUERIES}
      />
    </Surface>
  );
}
