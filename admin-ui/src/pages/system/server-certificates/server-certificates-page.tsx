/** This machine's HTTPS and STARTTLS certificates, with the source of each and the ways to replace it. */
import { Group } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { useCan } from '../../../auth/use-session.ts';
import { SecondaryButton } from '../../../components/buttons.tsx';
import { formatDate, formatDateTime } from '../../../components/format.tsx';
import { Card, PageHeader } from '../../../components/layout.tsx';
import { Notice } from '../../../components/notice.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { BodyText, LongText, StatusBadge } from '../../../components/text.tsx';
import { SystemTabs } from '../system-tabs.tsx';
import {
  type CertificateMethod,
  ServerCertificateDialog,
  type ServerRow,
} from './server-certificate-dialog.tsx';

const POLL_MS = 3000; // An ACME order takes seconds.
const SOON_MS = 14 * 86_400_000; // The same threshold as the alert.

export function ServerCertificatesPage() {
  const { t } = useTranslation();
  const [open, setOpen] = useState<{ row: ServerRow; method: CertificateMethod } | null>(null);
  const [hasChangedPage, setHasChangedPage] = useState(false);
  const query = useQuery({
    queryKey: ['server-certificates'],
    queryFn: () => api.serverCertificates.list.query(),
    refetchInterval: POLL_MS,
  });
  return (
    <>
      <PageHeader title={t('servers.title')} lead={t('servers.lead')} />
      <SystemTabs />
      {hasChangedPage && (
        <Notice tone="calm">{t('servers.byHttps', { address: `https://${location.host}/` })}</Notice>
      )}
      <QueryResult query={query}>
        {({ rows }) =>
          rows.map((row) => (
            <ServerCard key={row.server} row={row} onMethod={(method) => setOpen({ row, method })} />
          ))
        }
      </QueryResult>
      {open && (
        <ServerCertificateDialog
          {...open}
          hostname={query.data?.hostname ?? ''}
          onClose={() => setOpen(null)}
          onDone={() => {
            setHasChangedPage(
              open.row.server === 'web' && open.row.source === 'none' && open.method !== 'stop',
            );
            void query.refetch();
          }}
        />
      )}
    </>
  );
}

function ServerCard({ row, onMethod }: { row: ServerRow; onMethod(method: CertificateMethod): void }) {
  const { t } = useTranslation();
  const can = useCan();
  const { server, source, certificate, acme } = row;
  const leftMs = (certificate?.notAfterMs ?? 0) - Date.now();
  const methods: [CertificateMethod, boolean][] = [
    ['upload', can('serverCertificates.upload')],
    ['acme', can('serverCertificates.order')],
    ['own', can('serverCertificates.useOwnAuthority') && row.mayUseOwnAuthority && source !== 'own-ca'],
    ['stop', can('serverCertificates.stopOrdering') && acme !== null],
  ];
  const mark = certificate ? (
    <StatusBadge tone={leftMs < 0 ? 'bad' : leftMs < SOON_MS ? 'warn' : 'good'}>
      {t(leftMs < 0 ? 'servers.ended' : 'servers.until', {
        day: formatDate(certificate.notAfterMs),
      })}
    </StatusBadge>
  ) : (
    <StatusBadge tone={source === 'none' ? 'none' : 'bad'}>{t('servers.none')}</StatusBadge>
  );
  const order = acme && { directory: acme.directory, at: formatDateTime(acme.dueAtMs) };
  return (
    <Card title={t(`servers.name.${server}`)} aside={mark} gap="xs">
      <BodyText>{t(`servers.source.${source}`)}</BodyText>
      {certificate && (
        <LongText>
          {t('servers.facts', {
            names: certificate.names.join(', ') || '–',
            issuer: certificate.issuer,
            intermediates: certificate.intermediates,
          })}
        </LongText>
      )}
      {order && <Notice tone="calm">{t(acme.isUnderWay ? 'servers.ordering' : 'servers.due', order)}</Notice>}
      {acme?.problem && (
        <Notice tone="warn" title={t('servers.failed')}>
          {acme.problem}
        </Notice>
      )}
      <Group gap="xs">
        {methods.flatMap(([method, isAvailable]) =>
          isAvailable ? (
            <SecondaryButton key={method} onClick={() => onMethod(method)}>
              {t(`servers.${method}.action`)}
            </SecondaryButton>
          ) : (
            []
          ),
        )}
      </Group>
    </Card>
  );
}
