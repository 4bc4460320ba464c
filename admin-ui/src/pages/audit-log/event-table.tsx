/** The columns of a table of events, and the side panel with one event's full record. */

import { Anchor, DataList, Group } from '@mantine/core';
import type { TFunction } from 'i18next';
import type { ReactNode } from 'react';
import { useTranslation } from 'react-i18next';
import { buildPointInTimeUrl } from '#ui/api/past.ts';
import type { AuditRow } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { Time } from '#ui/components/format.tsx';
import { Surface } from '#ui/components/layout.tsx';
import { TextLink } from '#ui/components/links.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { SidePanel } from '#ui/components/side-panel.tsx';
import { DataListEntry, StatusBadge } from '#ui/components/text.tsx';
import { actorName, eventSubject, eventTitle } from './event-text.ts';

/** Such as “User added: alice@example.org”. */
export function EventSummary({ title, subject }: { title: string; subject: string }) {
  return (
    <span className="sg-long">
      {title}
      {subject !== '' && (
        <>
          : <strong>{subject}</strong>
        </>
      )}
    </span>
  );
}

/** The hidden columns carry the exact identifiers into searches and exports. */
export const eventColumns = <Row extends AuditRow>(
  t: TFunction,
  getTitle = (row: Row): string => eventTitle(t, row),
): Column<Row>[] => [
  { label: t('log.column.time'), value: (row) => row.atMs, isTime: true },
  { label: t('log.actor'), value: (row) => actorName(t, row.actor), filter: true, width: '16%' },
  {
    label: t('log.column.event'),
    value: getTitle,
    render: (row) => (
      <>
        <EventSummary title={getTitle(row)} subject={eventSubject(row)} />{' '}
        {row.redactedBy !== null && <StatusBadge tone="none">{t('log.redacted.label')}</StatusBadge>}
      </>
    ),
    filter: true,
  },
  { label: t('log.column.about'), value: (row) => `${row.name} ${row.stream}`.trim(), hidden: true },
  { label: t('log.column.why'), value: (row) => row.reason, width: '28%' },
  { label: t('log.column.actorId'), value: (row) => row.actor, hidden: true },
  { label: t('log.column.position'), value: (row) => Number(row.position), hidden: true },
];

interface EventPanelProps {
  readonly row: AuditRow;
  /** Replaces the event's name. */
  readonly title?: string;
  /** Shown above the record. */
  readonly children?: ReactNode;
  onClose(): void;
}

export function EventPanel({ row, title, children, onClose }: EventPanelProps) {
  const { t } = useTranslation();
  const can = useCan();
  return (
    <SidePanel title={title ?? eventTitle(t, row)} onClose={onClose}>
      <DataList labelWidth={140}>
        <DataListEntry label={t('log.column.time')}>
          <Time atMs={row.atMs} />
        </DataListEntry>
        <DataListEntry label={t('log.actor')}>{actorName(t, row.actor)}</DataListEntry>
        {eventSubject(row) !== '' && (
          <DataListEntry label={t('log.column.about')}>{eventSubject(row)}</DataListEntry>
        )}
        {row.reason !== '' && <DataListEntry label={t('log.column.why')}>{row.reason}</DataListEntry>}
        {row.redactedBy !== null && (
          <DataListEntry label={t('log.redacted.label')}>
            {t('log.redacted.text', { position: row.redactedBy })}
          </DataListEntry>
        )}
      </DataList>
      <Group gap="md">
        {can('audit.moment') && (
          <Anchor size="sm" href={buildPointInTimeUrl(row.position, '/rules')}>
            {t('past.atPosition')}
          </Anchor>
        )}
        {can('audit.difference') && (
          <TextLink size="sm" to="/log/difference" search={{ from: row.position }}>
            {t('past.since')}
          </TextLink>
        )}
      </Group>
      {children}
      <Surface title={t('log.record')}>
        <DataList labelWidth={140}>
          <DataListEntry label={t('log.column.position')}>{row.position}</DataListEntry>
          <DataListEntry label={t('log.kind')}>{row.kind}</DataListEntry>
          <DataListEntry label={t('log.column.actorId')}>{row.actor}</DataListEntry>
          <DataListEntry label={t('log.stream')}>
            {t('log.version', { stream: row.stream, version: row.version })}
          </DataListEntry>
          <DataListEntry label={t('log.node')}>{row.node}</DataListEntry>
          <DataListEntry label={t('log.hash')}>
            <code>{row.hash}</code>
          </DataListEntry>
        </DataList>
        {row.payload !== '' && <pre className="sg-source">{row.payload}</pre>}
      </Surface>
    </SidePanel>
  );
}
