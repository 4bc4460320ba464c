/** What every list of mails has when it is sorted or saved. Never a subject. */
import type { TFunction } from 'i18next';
import type { Column } from '../../components/list-view.ts';

interface ListedMessage {
  readonly spoolId: string;
  readonly sender: string | null;
  readonly recipients: readonly string[];
  /** In the queue: the recipients whose delivery is still open. */
  readonly waiting?: readonly string[];
}

/** `time`: the field that says when. */
export function messageColumns<Time extends string>(
  t: TFunction,
  time: Time,
): Column<ListedMessage & Record<Time, number>>[] {
  return [
    { label: t('list.time'), value: (row) => row[time], isTime: true, order: time },
    { label: t('list.sender'), value: (row) => row.sender, order: 'sender' },
    {
      label: t('list.recipient'),
      value: (row) => (row.waiting ?? row.recipients).join(' '),
      order: 'recipients',
    },
    { label: t('list.id'), value: (row) => row.spoolId },
  ];
}
