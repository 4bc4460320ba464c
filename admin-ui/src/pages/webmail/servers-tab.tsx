/** Lists, adds and removes webmail servers. */

import { IconServer2 } from '@tabler/icons-react';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { VIEWED_AT } from '#ui/api/past.ts';
import { WEBMAIL_QUERIES } from '#ui/api/queries.ts';
import type { WebmailServerRow } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { AddButton } from '#ui/components/buttons.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { EmptyList } from '#ui/components/layout.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import type { RowButtonSpec } from '#ui/components/row-buttons.tsx';
import { BuiltInCard } from './built-in-card.tsx';
import { ServerDialog } from './server-dialog.tsx';
import { healthColumn } from './server-health.tsx';
import { useWebmailServers } from './use-webmail.ts';

export function ServersTab() {
  const { t } = useTranslation();
  const can = useCan();
  const query = useWebmailServers();
  const [adding, setAdding] = useState(false);
  const addButton = can('webmail.addServer') && (
    <AddButton onClick={() => setAdding(true)}>{t('webmail.server.add')}</AddButton>
  );
  const isLast = query.data?.length === 1;
  const rowButtons = ({ name, isBuiltIn, health }: WebmailServerRow): RowButtonSpec[] => [
    {
      label: t('webmail.server.remove'),
      ariaLabel: t('webmail.server.removeNamed', { name }),
      shown: can('webmail.removeServer') && !(isBuiltIn && !health?.problem),
      dangerous: true,
      dialog: (close) => (
        <ReasonDialog
          title={t('webmail.server.remove')}
          explanation={t(isLast ? 'webmail.server.removeLast' : 'webmail.server.removeText', { name })}
          dangerous
          confirmationText={isLast ? name : undefined}
          onClose={close}
          onConfirm={(reason) => api.webmail.removeServer.mutate({ name, reason })}
          success={t('webmail.server.removed', { name })}
          invalidates={WEBMAIL_QUERIES}
        />
      ),
    },
  ];
  return (
    <QueryResult query={query}>
      {(servers) => (
        <>
          {VIEWED_AT === null && can('webmail.builtIn') && <BuiltInCard />}
          {servers.length === 1 && (
            <Notice tone="warn" title={t('webmail.onlyOne.title')}>
              {t(servers[0]?.isBuiltIn ? 'webmail.onlyOne.builtIn' : 'webmail.onlyOne.text')}
            </Notice>
          )}
          <DataTable
            title={t('webmail.servers')}
            name={t('webmail.servers')}
            aside={servers.length > 0 && addButton}
            rows={servers}
            columns={[
              { label: t('list.name'), value: (row) => row.name },
              { label: t('list.address'), value: (row) => `${row.host}:${row.port}` },
              ...(VIEWED_AT === null ? [healthColumn(t, servers)] : []), // Health is not in the event log.
            ]}
            rowKey={(row) => row.name}
            rowButtons={rowButtons}
            empty={<EmptyList icon={IconServer2} topic="webmail.noServer" action={addButton} />}
          />
          {adding && <ServerDialog servers={servers} onClose={() => setAdding(false)} />}
        </>
      )}
    </QueryResult>
  );
}
