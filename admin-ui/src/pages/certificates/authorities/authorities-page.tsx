/** Our own certification authorities: the root, what issues below it, and their revocation lists. */

import { Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { useCan } from '../../../auth/use-session.ts';
import { AddButton } from '../../../components/buttons.tsx';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { PageHeader } from '../../../components/page-head.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { RowList } from '../../../components/row-list.tsx';
import { Surface } from '../../../components/surface.tsx';
import { CertificateTabs } from '../certificate-tabs.tsx';
import { AuthorityItem } from './authority-row.tsx';
import { CompanyRootCard } from './company-root-card.tsx';
import { DomainKeysCard } from './domain-keys-card.tsx';
import { HsmKeysCard } from './hsm-keys-card.tsx';
import { IssuersCard } from './issuers-card.tsx';
import { ProfilesCard } from './profiles-card.tsx';
import { ReissueCard } from './reissue-card.tsx';
import { RootKeyCard } from './root-key-card.tsx';
import { UndecidedCard } from './undecided-card.tsx';

export function AuthoritiesPage() {
  const { t } = useTranslation();
  const can = useCan();
  const [creating, setCreating] = useState(false);
  const query = useQuery({ queryKey: ['authorities'], queryFn: () => api.authorities.list.query() });
  return (
    <>
      <PageHeader
        title={t('authorities.title')}
        lead={t('authorities.lead')}
        actions={
          can('authorities.createIssuing') && (
            <AddButton onClick={() => setCreating(true)}>{t('authorities.make.action')}</AddButton>
          )
        }
      />
      <CertificateTabs />
      <QueryResult query={query}>
        {(rows) => (
          <Stack gap="lg">
            <Surface flush>
              <RowList
                name={t('certificates.tab.authorities')}
                rows={rows}
                columns={[
                  { label: t('list.name'), value: (row) => row.name },
                  { label: t('list.issuer'), value: (row) => row.issuer, filter: true },
                  { label: t('list.until'), value: (row) => row.notAfterMs, isTime: true },
                ]}
                line={(row) => <AuthorityItem key={row.authorityId} row={row} />}
              />
            </Surface>
            <UndecidedCard />
            {can('domainKeys.list') && <DomainKeysCard />}
            <ProfilesCard />
            <IssuersCard />
            <ReissueCard authorities={rows} />
            {can('residentKeys.read') && <HsmKeysCard />}
            {can('authorities.saveKey') && <RootKeyCard place={rows[0]?.key ?? 'here'} />}
            {can('authorities.requestAuthority') && <CompanyRootCard />}
          </Stack>
        )}
      </QueryResult>
      <ReasonDialog
        opened={creating}
        title={t('authorities.make.title')}
        explanation={t('authorities.make.text')}
        action={t('authorities.make.action')}
        onClose={() => setCreating(false)}
        onConfirm={(reason) => api.authorities.createIssuing.mutate({ reason })}
        success={t('authorities.make.done')}
        invalidates={[['authorities']]}
      />
    </>
  );
}
