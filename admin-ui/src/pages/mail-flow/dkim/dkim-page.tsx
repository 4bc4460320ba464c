/** The mail domains' DKIM keys, and the authentication checks for incoming mail. */

import { IconSignature } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useRef, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { EmptyList, PageHeader } from '#ui/components/layout.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { StatusBadge } from '#ui/components/text.tsx';
import { type DkimAction, type DkimDomain, DkimDomainCard, isSigned } from './domain-card.tsx';
import { MailChecksCard } from './mail-checks-card.tsx';

export function DkimPage() {
  const { t } = useTranslation();
  const [pending, setPending] = useState<DkimAction | null>(null);
  const query = useQuery(trpc.dkim.state.queryOptions());
  const { action = 'stop', domain = '', name = '' } = pending ?? {};
  return (
    <>
      <PageHeader title={t('dkim.title')} lead={t('dkim.lead')} />
      <QueryResult query={query}>
        {(state) => (
          <>
            <Domains domains={state.domains} onAction={setPending} />
            <MailChecksCard state={state} />
          </>
        )}
      </QueryResult>
      <ReasonDialog
        needsReason={action === 'revoke'}
        opened={pending !== null}
        title={t(`dkim.${action}.title`, { domain })}
        explanation={t(`dkim.${action}.text`, { name })}
        action={t(`dkim.${action}.action`)}
        dangerous={action === 'revoke' || action === 'stop'}
        onClose={() => setPending(null)}
        onConfirm={(reason) => runAction({ action, domain, name }, reason)}
        invalidates={[trpc.dkim]}
      />
    </>
  );
}

async function runAction({ action, domain, name }: Required<DkimAction>, reason: string): Promise<void> {
  if (action === 'make') await api.dkim.make.mutate({ domain, reason });
  if (action === 'use') await api.dkim.use.mutate({ domain, name, reason });
  if (action === 'useUnchecked') await api.dkim.use.mutate({ domain, name, unchecked: true, reason });
  if (action === 'stop') await api.dkim.stop.mutate({ domain, reason });
  if (action === 'revoke') await api.dkim.revoke.mutate({ domain, name, reason });
}

/** The mail domains, followed by the keys of the selected one. */
function Domains({
  domains,
  onAction,
}: {
  domains: readonly DkimDomain[];
  onAction(action: DkimAction): void;
}) {
  const { t } = useTranslation();
  const [selected, setSelected] = useState('');
  const current = domains.find(({ domain }) => domain === selected) ?? domains[0];
  const stateLabel = (row: DkimDomain): string => t(isSigned(row) ? 'dkim.isSigned' : 'dkim.isNotSigned');
  const card = useRef<HTMLDivElement>(null);
  return (
    <>
      <DataTable
        name={t('dkim.title')}
        rows={domains}
        rowKey={({ domain }) => domain}
        openKey={current?.domain}
        onOpen={({ domain }) => {
          setSelected(domain);
          card.current?.focus();
        }}
        columns={[
          { label: t('list.domain'), value: ({ domain }) => domain },
          {
            label: t('list.state'),
            value: stateLabel,
            filter: true,
            render: (row) => (
              <StatusBadge tone={isSigned(row) ? 'good' : 'warn'}>{stateLabel(row)}</StatusBadge>
            ),
          },
          {
            label: t('dkim.keys'),
            value: ({ keys }) =>
              keys.map(({ name, status }) => `${name} (${t(`dkim.status.${status}`)})`).join(', '),
          },
        ]}
        empty={<EmptyList icon={IconSignature} topic="dkim.none" />}
      />
      {current && (
        <div ref={card} tabIndex={-1}>
          <DkimDomainCard key={current.domain} row={current} onAction={onAction} />
        </div>
      )}
    </>
  );
}
