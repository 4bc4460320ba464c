/** The HTTPS and STARTTLS certificates, shared and local, with the source of each and the ways to replace it. */

import { Anchor } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { trpc } from '#ui/api/query-client.ts';
import { PageHeader } from '#ui/components/layout.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import {
  type CertificateOperation,
  ServerCertificateDialog,
  type ServerRow,
} from './certificate-dialogs.tsx';
import { ServerCard } from './server-card.tsx';

const POLL_MS = 3000; // An ACME order takes seconds.

/** The certificate of a domain's host name is always shared. */
const NO_LOCAL_CERTIFICATE = {
  source: 'none',
  certificate: null,
  acme: null,
  mayUseOwnAuthority: false,
  mayShare: true,
} as const;

/** Whether the operation gives the admin UI its first certificate. */
const enablesHttps = ({ server, source, shared }: ServerRow, operation: CertificateOperation): boolean =>
  server === 'web' && source === 'none' && !shared && operation !== 'stop';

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
          {({ rows, hosts }) => {
            const hostRows = hosts.map((host) => ({ ...NO_LOCAL_CERTIFICATE, ...host }));
            return [...rows, ...hostRows].map((row: ServerRow) => (
              <ServerCard
                key={`${row.server} ${row.host}`}
                row={row}
                onChoose={(operation) => setDialog({ row, operation })}
              />
            ));
          }}
        </QueryResult>
      )}
      {dialog && (
        <ServerCertificateDialog
          {...dialog}
          hostname={query.data?.hostname ?? ''}
          serviceName={query.data?.serviceName ?? null}
          onClose={() => setDialog(null)}
          onDone={() => {
            setHasSwitchedToHttps(enablesHttps(dialog.row, dialog.operation));
            void query.refetch();
          }}
        />
      )}
    </>
  );
}
