/** Trust on first use: the domains that it applies to, and the keys that it has accepted. */
import { Group, Select, Stack, TextInput } from '@mantine/core';
import { IconCertificate } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { useCan } from '../../../auth/use-session.ts';
import { AddButton, RowButton } from '../../../components/buttons.tsx';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { formatDate } from '../../../components/format.tsx';
import { EmptyList, PageHeader } from '../../../components/layout.tsx';
import { certificateLink } from '../../../components/links.tsx';
import { ListCard, PagedList } from '../../../components/lists.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { Caption, RowTitle, StatusBadge } from '../../../components/text.tsx';
import { useForm } from '../../../components/use-form.ts';
import { CertificateState } from '../list/certificate-state.tsx';

const ALL = '*';
const CHOICES = { on: true, off: false, default: null } as const;

interface Setting {
  /** Empty for a new domain. */
  readonly domain: string;
  readonly enabled: boolean;
}

export function FirstUsePage() {
  const { t } = useTranslation();
  const canChoose = useCan()('certificates.chooseFirstUse');
  const [editing, setEditing] = useState<Setting | null>(null);
  const query = useQuery({
    queryKey: ['certificates', 'first-use'],
    queryFn: () => api.certificates.firstUse.query(),
  });
  const nameOf = ({ domain }: Setting): string => (domain === ALL ? t('firstUse.all') : domain);
  const stateOf = ({ enabled }: Setting): string => t(enabled ? 'firstUse.on' : 'firstUse.off');
  return (
    <>
      <PageHeader
        title={t('firstUse.title')}
        lead={t('firstUse.lead')}
        actions={
          canChoose && (
            <AddButton onClick={() => setEditing({ domain: '', enabled: true })}>
              {t('firstUse.add')}
            </AddButton>
          )
        }
      />
      <Stack gap="lg">
        <QueryResult query={query}>
          {(settings) => (
            <ListCard
              title={t('firstUse.domains')}
              rows={settings}
              columns={[
                { label: t('firstUse.domain'), value: nameOf },
                { label: t('list.state'), value: stateOf },
              ]}
              renderRow={(setting) => (
                <Group key={setting.domain} className="sg-row" justify="space-between" gap="xs">
                  <RowTitle long>{nameOf(setting)}</RowTitle>
                  <Group gap="xs">
                    <StatusBadge tone={setting.enabled ? 'calm' : 'none'}>{stateOf(setting)}</StatusBadge>
                    {canChoose && (
                      <RowButton onClick={() => setEditing(setting)}>{t('firstUse.change')}</RowButton>
                    )}
                  </Group>
                </Group>
              )}
            />
          )}
        </QueryResult>
        <PagedList
          title={t('firstUse.keys')}
          placeholder={t('list.address')}
          queryKey={['certificates', 'first-use-keys']}
          fetchPage={(request) => api.certificates.firstUseKeys.query(request)}
          columns={[
            { label: t('list.address'), value: (row) => row.address, order: 'address' },
            { label: t('list.id'), value: (row) => row.key.id },
          ]}
          renderRow={({ address, sinceMs, key }) => (
            <Link key={address} {...certificateLink(key.id)} className="sg-row-link">
              <Group justify="space-between" gap="xs">
                <RowTitle long>{address}</RowTitle>
                <CertificateState row={key} />
              </Group>
              <Caption>
                {t(`technology.${key.technology}`)} · {formatDate(sinceMs)}
              </Caption>
            </Link>
          )}
          empty={<EmptyList icon={IconCertificate} topic="firstUse.none" />}
        />
      </Stack>
      {editing && <SettingDialog setting={editing} name={nameOf(editing)} onClose={() => setEditing(null)} />}
    </>
  );
}

function SettingDialog({ setting, name, onClose }: { setting: Setting; name: string; onClose(): void }) {
  const { t } = useTranslation();
  const form = useForm({
    domain: setting.domain,
    choice: (setting.enabled ? 'on' : 'off') as keyof typeof CHOICES,
  });
  const domain = form.values.domain.trim();
  const isListedDomain = setting.domain !== ALL && setting.domain !== '';
  const choices = isListedDomain ? (['on', 'off', 'default'] as const) : (['on', 'off'] as const);
  return (
    <ReasonDialog
      title={name || t('firstUse.add')}
      explanation={t('firstUse.explained')}
      action={t('firstUse.save')}
      blocked={domain === ''}
      onClose={onClose}
      onConfirm={(reason) =>
        api.certificates.chooseFirstUse.mutate({ domain, enabled: CHOICES[form.values.choice], reason })
      }
      invalidates={[['certificates']]}
    >
      {setting.domain === '' && (
        <TextInput
          data-autofocus
          label={t('firstUse.domain')}
          placeholder="partner.example"
          {...form.field('domain')}
          required
        />
      )}
      <Select
        label={t('firstUse.title')}
        {...form.field('choice')}
        data={choices.map((value) => ({ value, label: t(`firstUse.${value}`) }))}
      />
    </ReasonDialog>
  );
}
