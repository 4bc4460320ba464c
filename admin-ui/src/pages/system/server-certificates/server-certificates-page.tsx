/** The HTTPS and STARTTLS certificates, shared and local, with the source of each and the ways to replace it. */

import { Anchor, Group, Text } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { AcmeStatus } from '#ui/components/acme-order.tsx';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { badgeColumn } from '#ui/components/columns.tsx';
import { formatDate } from '#ui/components/format.tsx';
import { Card, PageHeader } from '#ui/components/layout.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { BodyText, LongText, StatusBadge } from '#ui/components/text.tsx';
import { DAY_MS } from '#ui/components/time-units.ts';
import {
  type CertificateOperation,
  getTranslationTopic,
  hasOwnFile,
  ServerCertificateDialog,
  type ServerRow,
} from './certificate-dialogs.tsx';

const POLL_MS = 3000; // An ACME order takes seconds.
const EXPIRY_WARNING_MS = 14 * DAY_MS; // The same threshold as the alert.

/** The certificate of a domain's host name is always shared. */
const NO_LOCAL_CERTIFICATE = {
  source: 'none',
  certificate: null,
  acme: null,
  mayUseOwnAuthority: false,
  mayShare: true,
} as const;

export function ServerCertificatesPage() {
  const { t } = useTranslation();
  const [dialog, setDialog] = useState<{ row: ServerRow; operation: CertificateOperation } | null>(null);
  const [hasSwitchedToHttps, setHasSwitchedToHttps] = useState(false);
  const query = useQuery(trpc.serverCertificates.list.queryOptions(undefined, { refetchInterval: POLL_MS }));
  const httpsAddress = `https://${location.host}/`;
  // The gateway has stopped serving HTTP, so this page can load nothing more.
  const hasLostHttp = hasSwitchedToHttps && query.failureCount > 0;
  return (
    <>
      <PageHeader title={t('servers.title')} lead={t('servers.lead')} />
      {hasSwitchedToHttps && (
        <Notice tone="calm">
          {t('servers.byHttps', { address: httpsAddress })}{' '}
          <Anchor size="sm" underline="always" href={httpsAddress}>
            {t('servers.continueByHttps')}
          </Anchor>
        </Notice>
      )}
      {!hasLostHttp && (
        <QueryResult query={query}>
          {({ rows, hosts }) =>
            [...rows, ...hosts.map((host) => ({ ...NO_LOCAL_CERTIFICATE, ...host }))].map(
              (row: ServerRow) => (
                <ServerCard
                  key={`${row.server} ${row.host}`}
                  row={row}
                  onChoose={(operation) => setDialog({ row, operation })}
                />
              ),
            )
          }
        </QueryResult>
      )}
      {dialog && (
        <ServerCertificateDialog
          {...dialog}
          hostname={query.data?.hostname ?? ''}
          serviceName={query.data?.serviceName ?? null}
          onClose={() => setDialog(null)}
          onDone={() => {
            setHasSwitchedToHttps(
              dialog.row.server === 'web' &&
                dialog.row.source === 'none' &&
                !dialog.row.shared &&
                dialog.operation !== 'stop',
            );
            void query.refetch();
          }}
        />
      )}
    </>
  );
}

type Certificate = Pick<ServerRow, 'source' | 'certificate' | 'acme'>;

function ValidityBadge({ source, certificate }: Certificate) {
  const { t } = useTranslation();
  if (!certificate)
    return <StatusBadge tone={source === 'none' ? 'none' : 'bad'}>{t('servers.none')}</StatusBadge>;
  const remainingMs = certificate.notAfterMs - Date.now();
  const validTone = remainingMs < EXPIRY_WARNING_MS ? 'warn' : 'good';
  return (
    <StatusBadge tone={remainingMs < 0 ? 'bad' : validTone}>
      {t(remainingMs < 0 ? 'servers.ended' : 'servers.until', { day: formatDate(certificate.notAfterMs) })}
    </StatusBadge>
  );
}

function CertificateDetails({ certificate, acme }: Certificate) {
  const { t } = useTranslation();
  return (
    <>
      {certificate && (
        <LongText>
          {t('servers.facts', {
            names: certificate.names.join(', ') || '–',
            issuer: certificate.issuer,
            intermediates: certificate.intermediates,
          })}
        </LongText>
      )}
      {acme && <AcmeStatus acme={acme} />}
    </>
  );
}

function SectionTitle({ title, status }: { title: string; status: Certificate }) {
  return (
    <Group justify="space-between" gap="xs">
      <Text fw={600}>{title}</Text>
      <ValidityBadge {...status} />
    </Group>
  );
}

const STATE_TONES = {
  installed: 'good',
  overridden: 'none',
  pending: 'warn',
  unknown: 'warn',
  failed: 'bad',
} as const;

function SharedCertificate({ shared, row }: { shared: NonNullable<ServerRow['shared']>; row: ServerRow }) {
  const { t } = useTranslation();
  const title =
    row.host === undefined ? t('servers.scope.shared') : t('servers.host.certificate', { host: row.host });
  const gatewayColumnLabel = t(
    row.server === 'webmail' ? 'servers.host.webmailServer' : 'backup.column.gateway',
  );
  return (
    <>
      <SectionTitle title={title} status={shared} />
      {shared.source !== 'none' && <BodyText>{t(`servers.source.${shared.source}`)}</BodyText>}
      <CertificateDetails {...shared} />
      {shared.isKeyExposed && <Notice tone="warn">{t('servers.keyExposed')}</Notice>}
      <DataTable<(typeof shared.gateways)[number]>
        bare
        name={title}
        rows={shared.gateways}
        columns={[
          { label: gatewayColumnLabel, value: (row) => row.name },
          badgeColumn(
            t('list.state'),
            (row) => t(`servers.state.${row.state}`),
            (row) => STATE_TONES[row.state],
          ),
          { label: t('list.details'), value: (row) => row.problem },
        ]}
        rowKey={(row) => row.name}
      />
    </>
  );
}

function HostUsage({ row: { domains = [], shared } }: { row: ServerRow }) {
  const { t } = useTranslation();
  return (
    <BodyText>
      {domains.length === 0
        ? t('servers.host.unused')
        : t('servers.host.usedBy', { domains: domains.join(', ') })}
      {!shared?.certificate && ` ${t('servers.host.default')}`}
    </BodyText>
  );
}

function ServerCard({ row, onChoose }: { row: ServerRow; onChoose(operation: CertificateOperation): void }) {
  const { t } = useTranslation();
  const can = useCan();
  const { server, source, acme, shared } = row;
  const operations: [CertificateOperation, boolean][] = [
    ['upload', can('serverCertificates.upload')],
    ['acme', can('serverCertificates.order')],
    ['own', can('serverCertificates.useOwnAuthority') && row.mayUseOwnAuthority && source !== 'own-ca'],
    ['stop', can('serverCertificates.stopOrdering') && Boolean(acme ?? shared?.acme)],
    ['useShared', can('serverCertificates.remove') && Boolean(shared?.certificate) && hasOwnFile(row)],
    ['removeShared', can('serverCertificates.remove') && shared !== null],
  ];
  const showLocal = row.host === undefined && (!shared?.certificate || source !== 'none' || acme !== null);
  const title = [t(`servers.name.${server}`), row.host].filter(Boolean).join(' · ');
  return (
    <Card title={title} aside={!shared && <ValidityBadge {...row} />} gap="xs">
      {shared && <SharedCertificate shared={shared} row={row} />}
      {row.host !== undefined && <HostUsage row={row} />}
      {shared && showLocal && <SectionTitle title={t('servers.scope.local')} status={row} />}
      {showLocal && (source !== 'none' || !shared?.certificate) && (
        <BodyText>{t(`servers.source.${source}`)}</BodyText>
      )}
      <CertificateDetails {...row} />
      <Group gap="xs">
        {operations.flatMap(([operation, isAvailable]) =>
          isAvailable ? (
            <SecondaryButton key={operation} onClick={() => onChoose(operation)}>
              {t(`servers.${getTranslationTopic(operation, row)}.action`)}
            </SecondaryButton>
          ) : (
            []
          ),
        )}
      </Group>
    </Card>
  );
}
