/** One event with its subject, actor and reason. Expands to show the full record. */

import { Anchor, Collapse, Group, UnstyledButton } from '@mantine/core';
import { useDisclosure } from '@mantine/hooks';
import { IconChevronRight } from '@tabler/icons-react';
import type { TFunction } from 'i18next';
import { type ReactNode, useId } from 'react';
import { useTranslation } from 'react-i18next';
import { urlAt } from '../../api/past.ts';
import type { AuditRow } from '../../api/types.ts';
import { useCan } from '../../auth/use-session.ts';
import { formatDateTime, RowTime } from '../../components/format.tsx';
import { TextLink } from '../../components/links.tsx';
import type { Column } from '../../components/list-view.ts';
import { Caption, LongText, RowTitle } from '../../components/text.tsx';

interface EventItemProps {
  readonly row: AuditRow;
  /** Replaces the event's name. If set, `children` replaces the payload. */
  readonly title?: string | null;
  readonly children?: ReactNode;
}

export function EventItem({ row, title, children }: EventItemProps) {
  const { t } = useTranslation();
  const [opened, { toggle }] = useDisclosure(false);
  const id = useId();
  const can = useCan();
  return (
    <div className="sg-row" style={{ padding: 0 }}>
      <UnstyledButton className="sg-event" onClick={toggle} aria-expanded={opened} aria-controls={id}>
        <IconChevronRight size={17} className="sg-chevron" data-opened={opened} aria-hidden />
        <div style={{ minWidth: 0, flex: 1 }}>
          <Group justify="space-between" wrap="nowrap" gap="sm">
            <RowTitle long>{title ?? eventTitle(t, row)}</RowTitle>
            <RowTime atMs={row.atMs} />
          </Group>
          <Caption long>
            #{row.position} · {row.name === '' ? row.stream : `${row.name} (${row.stream})`} · {row.actor}
          </Caption>
          {row.reason !== '' && <LongText>{row.reason}</LongText>}
        </div>
      </UnstyledButton>
      <Collapse expanded={opened} id={id}>
        <div className="sg-event-body">
          <Caption long>
            {t('log.recorded', {
              time: formatDateTime(row.atMs),
              node: row.node,
              version: row.version,
              kind: row.kind,
            })}
          </Caption>
          <Caption long>
            {t('log.hash')} <code>{row.hash}</code>
          </Caption>
          <Group gap="md" my={6}>
            {can('audit.moment') && (
              <Anchor size="sm" href={urlAt(row.position, '/rules')}>
                {t('past.atPosition')}
              </Anchor>
            )}
            {can('audit.difference') && (
              <TextLink size="sm" to="/log/difference" search={{ from: row.position }}>
                {t('past.since')}
              </TextLink>
            )}
          </Group>
          {title ? children : <pre className="sg-source">{row.payload}</pre>}
        </div>
      </Collapse>
    </div>
  );
}

function eventTitle(t: TFunction, { kind, payload }: AuditRow): string {
  // Without a rule to skip, the message is only processed again, and may well return to quarantine.
  if (kind === 'HeldMailReleased' && /"pastRule":\s*null/.test(payload)) return t('held.reprocessed');
  return t(`event.${kind}`, kind);
}

/** The columns by which a list of events is searched and exported. */
export const eventColumns = <Row extends AuditRow>(t: TFunction): Column<Row>[] => [
  { label: t('log.column.position'), value: (row) => Number(row.position) },
  { label: t('log.column.time'), value: (row) => row.atMs, isTime: true },
  { label: t('log.column.event'), value: (row) => eventTitle(t, row), filter: true },
  { label: t('log.column.about'), value: (row) => `${row.name} ${row.stream}`.trim() },
  { label: t('log.actor'), value: (row) => row.actor, filter: true },
  { label: t('log.column.why'), value: (row) => row.reason },
];
