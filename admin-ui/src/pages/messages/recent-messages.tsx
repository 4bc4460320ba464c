/** The latest messages, for a page about something else. A row opens in message tracking. */

import { useQuery } from '@tanstack/react-query';
import { useNavigate } from '@tanstack/react-router';
import { useTranslation } from 'react-i18next';
import { trpc } from '#ui/api/query-client.ts';
import { TextLink } from '#ui/components/links.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { Table } from '#ui/components/table.tsx';
import { Hint } from '#ui/components/text.tsx';
import { messageColumns } from './message-columns.tsx';
import { describeRow, toTrackedMessages } from './tracked-message.ts';
import { UnreachableNotice } from './unreachable-notice.tsx';

const REFRESH_MS = 10_000;
const ROWS_MAX = 10;

interface RecentMessagesProps {
  /** The exact address or `@domain` of the sender or a recipient. Without it, all accepted messages are listed. */
  readonly address?: string;
}

/** Place inside a `<Surface flush>`. */
export function RecentMessages({ address }: RecentMessagesProps) {
  const { t } = useTranslation();
  const navigate = useNavigate();
  const query = useQuery(
    trpc.mails.list.queryOptions(
      { limit: ROWS_MAX, ...(address && { address, rejected: 'include' }) },
      { refetchInterval: REFRESH_MS },
    ),
  );
  const { time, sender, recipient, protection, status } = messageColumns(t);
  return (
    <QueryResult query={query}>
      {(page) => {
        const rows = toTrackedMessages(page, t);
        return (
          <>
            <UnreachableNotice unreachable={page.silent} />
            <Table
              name={t('tracking.recent')}
              rows={rows}
              columns={[
                time,
                { ...sender, width: '35%' },
                { ...recipient, width: '35%' },
                protection,
                status,
              ]}
              rowKey={(row) => row.id}
              rowLabel={(row) => describeRow(row, t)}
              onOpen={(row) => void navigate({ to: '/mails', search: { address, open: row.id } })}
            />
            <div className="sg-table-bar">
              {rows.length === 0 && page.next === null ? (
                <Hint>{t('mails.none.title')}</Hint>
              ) : (
                <TextLink size="sm" to="/mails" search={{ address }}>
                  {t('tracking.showAll')}
                </TextLink>
              )}
            </div>
          </>
        );
      }}
    </QueryResult>
  );
}
