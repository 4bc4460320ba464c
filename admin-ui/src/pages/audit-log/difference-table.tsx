/** The differences between two points in time, one row per item. The side panel has the events and the record. */
import { Anchor, Checkbox } from '@mantine/core';
import { IconHistory } from '@tabler/icons-react';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import type { api } from '#ui/api/client.ts';
import { buildPointInTimeUrl } from '#ui/api/past.ts';
import { formatNumber } from '#ui/components/format.tsx';
import { EmptyList, Surface } from '#ui/components/layout.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { DataTable } from '#ui/components/lists.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { SidePanel } from '#ui/components/side-panel.tsx';
import { Table } from '#ui/components/table.tsx';
import { Caption, Hint, StatusBadge } from '#ui/components/text.tsx';
import { DraftDiff } from '#ui/pages/policy/draft-diff.tsx';
import { EventSummary } from './event-table.tsx';
import { actorName, shortenIds } from './event-text.ts';
import '#ui/pages/policy/policy.css';

type Difference = Extract<Awaited<ReturnType<typeof api.audit.difference.query>>, { state: 'ready' }>;
type Row = Difference['rows'][number];

const TONES = { added: 'calm', removed: 'bad', changed: 'warn' } as const;

const rowKey = ({ section, id }: Row): string => `${section} ${id}`;
const displayName = ({ name, id }: Row): string => shortenIds(name || (id === '*' ? '' : id));
const joinDistinct = (texts: readonly string[]): string => [...new Set(texts.filter(Boolean))].join('; ');
const lastChangedAt = ({ events }: Row): number | null => events.at(-1)?.atMs ?? null;

const differenceColumns = (t: TFunction): Column<Row>[] => [
  { label: t('log.column.time'), value: lastChangedAt, isTime: true },
  {
    label: t('log.actor'),
    value: (row) => joinDistinct(row.events.map(({ actor }) => actorName(t, actor))),
    filter: true,
  },
  {
    label: t('past.difference.section'),
    value: (row) => t(`past.section.${row.section}`),
    filter: true,
    hidden: true,
  },
  {
    label: t('log.column.about'),
    value: (row) => `${row.name} ${row.id}`.trim(),
    render: (row) => <EventSummary title={t(`past.section.${row.section}`)} subject={displayName(row)} />,
  },
  {
    label: t('past.difference.kind'),
    value: (row) => t(`past.kind.${row.kind}`),
    render: (row) => <StatusBadge tone={TONES[row.kind]}>{t(`past.kind.${row.kind}`)}</StatusBadge>,
    filter: true,
  },
  {
    label: t('past.difference.events'),
    value: (row) => joinDistinct(row.events.map(({ kind }) => t(`event.${kind}`, kind))),
  },
  { label: t('log.column.why'), value: (row) => joinDistinct(row.events.map(({ reason }) => reason)) },
  { label: t('past.difference.before'), value: (row) => row.before, hidden: true },
  { label: t('past.difference.after'), value: (row) => row.after, hidden: true },
];

export function DifferenceTable({ result: { from, to, events, total, rows } }: { result: Difference }) {
  const { t } = useTranslation();
  const [showAutomatic, setShowAutomatic] = useState(false);
  const [openRow, setOpenRow] = useState<Row | null>(null);
  const manual = rows.filter(({ isAutomatic }) => !isAutomatic);
  const automaticCount = rows.length - manual.length;
  return (
    <>
      {total > rows.length && (
        <Notice tone="warn">{t('past.difference.more', { shown: rows.length, total })}</Notice>
      )}
      <DataTable
        name={t('past.difference.title')}
        rows={(showAutomatic ? rows : manual).toSorted(
          (a, b) => (lastChangedAt(b) ?? 0) - (lastChangedAt(a) ?? 0),
        )}
        columns={differenceColumns(t)}
        rowKey={rowKey}
        openKey={openRow ? rowKey(openRow) : undefined}
        onOpen={setOpenRow}
        toolbar={
          automaticCount > 0 && (
            <Checkbox
              label={t('past.difference.automatic', { total: formatNumber(automaticCount) })}
              checked={showAutomatic}
              onChange={({ currentTarget }) => setShowAutomatic(currentTarget.checked)}
            />
          )
        }
        empty={
          <EmptyList
            icon={IconHistory}
            topic={`past.difference.${automaticCount > 0 ? 'onlyAutomatic' : 'none'}`}
          />
        }
      />
      <Hint>{t('past.difference.between', { from: from.position, to: to.position, events, total })}</Hint>
      {openRow && <DifferencePanel row={openRow} onClose={() => setOpenRow(null)} />}
    </>
  );
}

function DifferencePanel({ row, onClose }: { row: Row; onClose(): void }) {
  const { t } = useTranslation();
  const columns: Column<Row['events'][number]>[] = [
    { label: t('log.column.time'), value: ({ atMs }) => atMs, isTime: true },
    { label: t('log.actor'), value: ({ actor }) => actorName(t, actor) },
    { label: t('log.column.event'), value: ({ kind }) => t(`event.${kind}`, kind) },
    { label: t('log.column.why'), value: ({ reason }) => reason },
    {
      label: t('log.column.position'),
      value: ({ position }) => position,
      render: ({ position }) => (
        <Anchor
          inherit
          underline="always"
          href={buildPointInTimeUrl(position, '/log')}
          title={t('past.atPosition')}
        >
          #{position}
        </Anchor>
      ),
    },
  ];
  return (
    <SidePanel
      title={[t(`past.section.${row.section}`), displayName(row)].filter(Boolean).join(': ')}
      onClose={onClose}
    >
      {row.events.length > 0 && (
        <Surface flush>
          <Table
            name={t('past.difference.events')}
            rows={row.events}
            columns={columns}
            rowKey={({ position }) => position}
          />
        </Surface>
      )}
      {row.earlierEvents > 0 && (
        <Caption>{t('past.difference.earlier', { events: row.earlierEvents })}</Caption>
      )}
      <DraftDiff before={row.before} after={row.after} />
    </SidePanel>
  );
}
