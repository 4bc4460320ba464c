/** Events as columns: what a list of them is searched by, and what its file has. */

import type { TFunction } from 'i18next';
import type { AuditRow } from '../../api/types.ts';
import type { Column } from '../../components/list-view.ts';
import { eventTitle } from './event-title.ts';

export const eventColumns = <Row extends AuditRow>(t: TFunction): Column<Row>[] => [
  { label: t('log.column.position'), value: (row) => Number(row.position) },
  { label: t('log.column.time'), value: (row) => row.atMs, isTime: true },
  { label: t('log.column.event'), value: (row) => eventTitle(t, row), filter: true },
  { label: t('log.column.about'), value: (row) => `${row.name} ${row.stream}`.trim() },
  { label: t('log.actor'), value: (row) => row.actor, filter: true },
  { label: t('log.column.why'), value: (row) => row.reason },
];
