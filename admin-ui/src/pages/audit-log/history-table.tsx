/** The events that concern one item, newest first. */
import { IconHistory } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import type { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { HistorySubject } from '#ui/auth/history-link.tsx';
import { useSession } from '#ui/auth/use-session.ts';
import { EmptyList } from '#ui/components/layout.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { Hint } from '#ui/components/text.tsx';
import { DraftDiff } from '#ui/pages/policy/draft-diff.tsx';
import { EventPanel, eventColumns } from './event-table.tsx';
import { eventTitle } from './event-text.ts';
import '#ui/pages/policy/policy.css';

type Row = Awaited<ReturnType<typeof api.audit.history.query>>[number];

export function HistoryTable({ subject, title }: { subject: HistorySubject; title?: string }) {
  const { t } = useTranslation();
  const organisation = useSession().organisation ?? subject.organisation;
  const [openRow, setOpenRow] = useState<Row | null>(null);
  const query = useQuery(trpc.audit.history.queryOptions({ ...subject, organisation }));
  const getTitle = (row: Row): string =>
    row.rule ? t(`past.history.rule.${row.rule.kind}`, { place: row.rule.place }) : eventTitle(t, row);
  return (
    <>
      <QueryResult query={query}>
        {(rows) => (
          <DataTable<Row>
            name={t('past.history.title')}
            title={title}
            rows={rows.toReversed()}
            columns={eventColumns<Row>(t, getTitle)}
            rowKey={(row) => row.position}
            openKey={openRow?.position}
            onOpen={setOpenRow}
            empty={
              title === undefined ? (
                <EmptyList icon={IconHistory} topic="past.history.none" />
              ) : (
                <Hint px="md" pb="md">
                  {t('person.noHistory')}
                </Hint>
              )
            }
          />
        )}
      </QueryResult>
      {openRow && (
        <EventPanel row={openRow} title={getTitle(openRow)} onClose={() => setOpenRow(null)}>
          {openRow.rule && openRow.rule.kind !== 'moved' && (
            <DraftDiff before={openRow.rule.before} after={openRow.rule.after} />
          )}
        </EventPanel>
      )}
    </>
  );
}
