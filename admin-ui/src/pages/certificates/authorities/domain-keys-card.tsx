/**
 * Domain keys, for partners that run a gateway, and the company key, with their expiry and public key downloads. The company key is
 * the OpenPGP key that certifies the users' keys.
 */
import { Group, Stack } from '@mantine/core';
import { IconDownload } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { SharedKeys } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { actionProps, RowButton, SubtleButton } from '../../../components/buttons.tsx';
import { saveFile } from '../../../components/files.ts';
import { dialogTexts, ReasonDialog } from '../../../components/form-dialog.tsx';
import { formatDate } from '../../../components/format.tsx';
import { Surface } from '../../../components/layout.tsx';
import { ErrorNotice } from '../../../components/notice.tsx';
import { BodyText, Hint, RowTitle } from '../../../components/text.tsx';
import { useAction } from '../../../components/use-action.ts';

const TECHNOLOGIES = ['smime', 'openpgp'] as const;
type Technology = (typeof TECHNOLOGIES)[number];
type Step = { readonly domain: string; readonly action: Technology | 'retire' };

export function DomainKeysCard() {
  const { t } = useTranslation();
  const canEdit = useCan()('domainKeys.renew');
  const [step, setStep] = useState<Step | null>(null);
  const query = useQuery({ queryKey: ['domain-keys'], queryFn: () => api.domainKeys.list.query() });
  const confirm = async (reason: string): Promise<void> => {
    const { domain = '', action = 'retire' } = step ?? {};
    if (action === 'retire') await api.domainKeys.retire.mutate({ domain, reason });
    else await api.domainKeys.renew.mutate({ domain, technology: action, reason });
  };
  const { company = null, domains = [] } = query.data ?? {};
  const text = step?.action === 'retire' ? 'retire' : 'renew';
  return (
    <Surface title={t('domainKeys.title')}>
      <BodyText mb="md">{t('domainKeys.text')}</BodyText>
      <Stack gap="md">
        {domains.map(({ domain, keys, assigned }) => (
          <div key={domain}>
            <RowTitle>{domain}</RowTitle>
            {keys.length === 0 && !assigned && <Hint>{t('domainKeys.none')}</Hint>}
            {keys.map((one) => (
              <KeyItem key={one.id} shared={one} owner={domain} />
            ))}
            {assigned && <Hint>{t('domainKeys.assigned')}</Hint>}
            {assigned?.map((one) => (
              <KeyItem key={one.id} shared={one} owner={domain} />
            ))}
            {canEdit && (
              <Group gap="xs" mt="xs">
                {TECHNOLOGIES.map((action) => (
                  <RowButton key={action} onClick={() => setStep({ domain, action })}>
                    {t(
                      keys.some(({ technology }) => technology === action)
                        ? 'domainKeys.anew'
                        : 'domainKeys.make',
                      {
                        technology: t(`technology.${action}`),
                      },
                    )}
                  </RowButton>
                ))}
                {keys.length > 0 && (
                  <SubtleButton onClick={() => setStep({ domain, action: 'retire' })}>
                    {t('domainKeys.retire.action')}
                  </SubtleButton>
                )}
              </Group>
            )}
          </div>
        ))}
        {company && (
          <div>
            <RowTitle>{t('domainKeys.company')}</RowTitle>
            <KeyItem shared={company} owner={t('domainKeys.company')} />
          </div>
        )}
      </Stack>
      <ReasonDialog
        opened={step !== null}
        {...dialogTexts(t, `domainKeys.${text}`, { domain: step?.domain })}
        onClose={() => setStep(null)}
        onConfirm={confirm}
        invalidates={[['domain-keys']]}
      />
    </Surface>
  );
}

type SharedKey = SharedKeys['domains'][number]['keys'][number];

function KeyItem({ shared: sharedKey, owner }: { shared: SharedKey; owner: string }) {
  const { t } = useTranslation();
  const { id, technology, endsAtMs } = sharedKey;
  const format = technology === 'smime' ? 'pem' : 'openpgp-armored';
  const saving = useAction(async () => saveFile(await api.certificates.export.query({ id, format })));
  const name = t(`technology.${technology}`);
  return (
    <Group gap="sm">
      <BodyText>
        {endsAtMs === null
          ? t('domainKeys.noEnd', { technology: name })
          : t('domainKeys.until', { technology: name, day: formatDate(endsAtMs) })}
      </BodyText>
      <SubtleButton
        leftSection={<IconDownload size={16} aria-hidden />}
        aria-label={t('domainKeys.downloadOf', { technology: name, owner })}
        {...actionProps(saving)}
      >
        {t('domainKeys.download')}
      </SubtleButton>
      <ErrorNotice error={saving.error} />
    </Group>
  );
}
