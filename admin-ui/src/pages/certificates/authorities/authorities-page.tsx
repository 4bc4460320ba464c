/** The gateway's own CAs: the root, the issuing CAs below it, and their CRLs. */

import { Group, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { AuthorityRow } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { AddButton } from '../../../components/buttons.tsx';
import { dialogTexts, ReasonButton } from '../../../components/form-dialog.tsx';
import { formatDate } from '../../../components/format.tsx';
import { PageHeader } from '../../../components/layout.tsx';
import { certificateLink } from '../../../components/links.tsx';
import { ListCard } from '../../../components/lists.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { Caption, RowTitle, StatusBadge } from '../../../components/text.tsx';
import { DomainKeysCard } from './domain-keys-card.tsx';
import { HsmKeysCard } from './hsm-keys-card.tsx';
import { IssuersCard } from './issuers-card.tsx';
import { ProfilesCard } from './profiles-card.tsx';
import { ReissueCard } from './reissue-card.tsx';
import { CompanyRootCard, RootKeyCard } from './root-cards.tsx';

export function AuthoritiesPage() {
  const { t } = useTranslation();
  const can = useCan();
  const query = useQuery({ queryKey: ['authorities'], queryFn: () => api.authorities.list.query() });
  return (
    <>
      <PageHeader
        title={t('authorities.title')}
        lead={t('authorities.lead')}
        actions={
          can('authorities.createIssuing') && (
            <ReasonButton
              button={<AddButton>{t('authorities.make.action')}</AddButton>}
              {...dialogTexts(t, 'authorities.make')}
              onConfirm={(reason) => api.authorities.createIssuing.mutate({ reason })}
              success={t('authorities.make.done')}
              invalidates={[['authorities']]}
            />
          )
        }
      />
      <QueryResult query={query}>
        {(rows) => (
          <Stack gap="lg">
            <ListCard
              name={t('certificates.tab.authorities')}
              rows={rows}
              columns={[
                { label: t('list.name'), value: (row) => row.name },
                { label: t('list.issuer'), value: (row) => row.issuer, filter: true },
                { label: t('list.until'), value: (row) => row.notAfterMs, isTime: true },
              ]}
              renderRow={(row) => <AuthorityItem key={row.authorityId} row={row} />}
            />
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
    </>
  );
}

/** One of the gateway's CAs: what it currently issues, its expiry and the state of its CRL. */
function AuthorityItem({ row }: { row: AuthorityRow }) {
  const { t } = useTranslation();
  const facts = [
    row.purpose === 'root' ? t('authorities.root') : t('authorities.below', { name: row.issuer }),
    t('certificates.until', { day: formatDate(row.notAfterMs) }),
    t('authorities.inUse', { count: row.inUse }),
    row.list === null
      ? t('authorities.noList')
      : t('authorities.list', { count: row.list.lines, day: formatDate(row.list.nextUpdateMs) }),
  ];
  return (
    <Link {...certificateLink(row.certificate)} className="sg-row-link">
      <Group justify="space-between" gap="xs">
        <RowTitle long>{row.name}</RowTitle>
        <AuthorityState row={row} />
      </Group>
      <Caption long>{facts.join(' · ')}</Caption>
    </Link>
  );
}

function AuthorityState({ row }: { row: AuthorityRow }) {
  const { t } = useTranslation();
  if (row.revoked) return <StatusBadge tone="bad">{t('authorities.state.revoked')}</StatusBadge>;
  if (row.key === 'away') return <StatusBadge tone="good">{t('authorities.state.away')}</StatusBadge>;
  if (row.issues.length === 0) return <StatusBadge tone="none">{t('authorities.state.rests')}</StatusBadge>;
  const issuesFor = row.issues.length > 1 ? 'all' : (row.issues[0] ?? 'people');
  return <StatusBadge tone="good">{t(`authorities.state.${issuesFor}`)}</StatusBadge>;
}
