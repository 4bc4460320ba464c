/** What every list of mails has when it is sorted or saved. Never a subject. */
import type { TFunction } from 'i18next';
import type { Column } from '../../parts/list-view.ts';

interface SomeMail {
  readonly spoolId: string;
  readonly sender: string | null;
  readonly recipients: readonly string[];
}

export function mailColumns<Row extends SomeMail>(t: TFunction, atMs: (row: Row) => number): Column<Row>[] {
  return [
    { label: t('list.time'), value: atMs, isTime: true },
    { label: t('list.sender'), value: (row) => row.sender },
    { label: t('list.recipient'), value: (row) => row.recipients.join(' ') },
    { label: t('list.id'), value: (row) => row.spoolId },
  ];
}
