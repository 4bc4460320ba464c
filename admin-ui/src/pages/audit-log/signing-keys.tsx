/** The keys with which current and former gateways have signed the audit log. */
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { formatDateTime } from '#ui/components/format.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { SidePanel } from '#ui/components/side-panel.tsx';
import { Table } from '#ui/components/table.tsx';
import { Hint } from '#ui/components/text.tsx';

export function SigningKeysButton() {
  const { t } = useTranslation();
  const can = useCan();
  const [isOpen, setOpen] = useState(false);
  if (!can('logExport.signingKeys')) return null;
  return (
    <>
      <SecondaryButton onClick={() => setOpen(true)}>{t('logExport.keys.title')}</SecondaryButton>
      {isOpen && <SigningKeysPanel onClose={() => setOpen(false)} />}
    </>
  );
}

function SigningKeysPanel({ onClose }: { onClose(): void }) {
  const { t } = useTranslation();
  const query = useQuery(trpc.logExport.signingKeys.queryOptions());
  return (
    <SidePanel title={t('logExport.keys.title')} onClose={onClose}>
      <Hint>{t('logExport.keys.text')}</Hint>
      <QueryResult query={query}>
        {(keys) => (
          <Table
            name={t('logExport.keys.title')}
            rows={keys}
            rowKey={({ node, fromMs }) => `${node} ${fromMs}`}
            columns={[
              {
                label: t('logExport.keys.gateway'),
                value: ({ node, isOwn }) => (isOwn ? t('logExport.keys.own', { node }) : node),
              },
              { label: t('logExport.keys.from'), value: ({ fromMs }) => fromMs, isTime: true },
              {
                label: t('logExport.keys.until'),
                value: ({ untilMs }) =>
                  untilMs === null ? t('logExport.keys.inUse') : formatDateTime(untilMs),
              },
              {
                label: t('logExport.keys.fingerprint'),
                value: ({ fingerprint }) => fingerprint,
                render: ({ fingerprint }) => <code className="sg-long">{fingerprint}</code>,
              },
            ]}
          />
        )}
      </QueryResult>
    </SidePanel>
  );
}
