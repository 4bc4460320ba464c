/** Trust on first use: the domains that it applies to, and the keys that it has accepted. */

import { Stack, TextInput } from '@mantine/core';
import { IconCertificate } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { viewedNowMs } from '#ui/api/past.ts';
import { CERTIFICATE_QUERIES } from '#ui/api/queries.ts';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { AddressLink, DomainLink } from '#ui/components/address-link.tsx';
import { AddButton } from '#ui/components/buttons.tsx';
import { badgeColumn } from '#ui/components/columns.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { EmptyList, PageHeader } from '#ui/components/layout.tsx';
import { certificateLink, TextLink } from '#ui/components/links.tsx';
import { DataTable, PagedTable } from '#ui/components/lists.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { useForm } from '#ui/components/use-form.ts';
import { CertificateState, getCertificateState } from '../list/certificate-state.tsx';

const ALL_DOMAINS = '*';
const CHOICES = { on: true, off: false, default: null } as const;

interface Setting {
  /** Empty for a new domain. */
  readonly domain: string;
  readonly enabled: boolean;
}

export function FirstUsePage() {
  const { t } = useTranslation();
  const canEdit = useCan()('certificates.chooseFirstUse');
  const [editing, setEditing] = useState<Setting | null>(null);
  const query = useQuery(trpc.certificates.firstUse.queryOptions());
  const domainLabel = ({ domain }: Setting): string => (domain === ALL_DOMAINS ? t('firstUse.all') : domain);
  const stateLabel = ({ enabled }: Setting): string => t(enabled ? 'firstUse.on' : 'firstUse.off');
  return (
    <>
      <PageHeader
        title={t('firstUse.title')}
        lead={t('firstUse.lead')}
        actions={
          canEdit && (
            <AddButton onClick={() => setEditing({ domain: '', enabled: true })}>
              {t('firstUse.add')}
            </AddButton>
          )
        }
      />
      <Stack gap="lg">
        <QueryResult query={query}>
          {(settings) => (
            <DataTable
              title={t('firstUse.domains')}
              name={t('firstUse.domains')}
              rows={settings}
              columns={[
                {
                  label: t('firstUse.domain'),
                  value: domainLabel,
                  render: (row) =>
                    row.domain === ALL_DOMAINS ? domainLabel(row) : <DomainLink domain={row.domain} />,
                },
                badgeColumn(t('list.state'), stateLabel, ({ enabled }) => (enabled ? 'calm' : 'none')),
              ]}
              rowKey={(row) => row.domain}
              rowButtons={(row) => [
                { label: t('firstUse.change'), shown: canEdit, onClick: () => setEditing(row) },
              ]}
            />
          )}
        </QueryResult>
        <AcceptedKeys />
      </Stack>
      {editing && (
        <SettingDialog setting={editing} name={domainLabel(editing)} onClose={() => setEditing(null)} />
      )}
    </>
  );
}

function AcceptedKeys() {
  const { t } = useTranslation();
  return (
    <PagedTable
      name={t('firstUse.keys')}
      title={t('firstUse.keys')}
      placeholder={t('list.address')}
      pageQuery={(request) => trpc.certificates.firstUseKeys.queryOptions(request)}
      columns={[
        {
          label: t('list.address'),
          value: (row) => row.address,
          order: 'address',
          render: (row) => <AddressLink address={row.address} />,
        },
        {
          label: t('certificate.technology'),
          value: ({ key }) => t(`certificateType.${key.technology}`),
          render: ({ key }) => (
            <TextLink {...certificateLink(key.id)}>{t(`certificateType.${key.technology}`)}</TextLink>
          ),
        },
        { label: t('list.since'), value: (row) => row.sinceMs, isTime: true, order: 'sinceMs' },
        {
          label: t('list.state'),
          value: ({ key }) => t(`certificateState.${getCertificateState(key, viewedNowMs())}`),
          render: ({ key }) => <CertificateState row={key} />,
        },
        { label: t('list.id'), value: (row) => row.key.id, hidden: true },
      ]}
      rowKey={(row) => row.address}
      empty={<EmptyList icon={IconCertificate} topic="firstUse.none" />}
    />
  );
}

function SettingDialog({ setting, name, onClose }: { setting: Setting; name: string; onClose(): void }) {
  const { t } = useTranslation();
  const form = useForm({
    domain: setting.domain,
    choice: (setting.enabled ? 'on' : 'off') as keyof typeof CHOICES,
  });
  const domain = form.values.domain.trim();
  const isListedDomain = setting.domain !== ALL_DOMAINS && setting.domain !== '';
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
      invalidates={CERTIFICATE_QUERIES}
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
      <SelectField
        label={t('firstUse.title')}
        {...form.field('choice')}
        data={choices.map((value) => ({ value, label: t(`firstUse.${value}`) }))}
      />
    </ReasonDialog>
  );
}
