/** Saves the mails that a search finds: in one file, or in several when there are very many. */
import { useTranslation } from 'react-i18next';
import type { MailPage, MailRow } from '../../api/types.ts';
import { followedRows } from '../../components/all-pages.ts';
import { ExportButton } from '../../components/export-button.tsx';
import { type Column, type SomeRows, viewed } from '../../components/list-view.ts';

export const ANSWER_ROWS_MAX = 1_000; // The gateway gives no more at once.
const FILE_ANSWERS_MAX = 20; // Some seconds of waiting.

interface SaveMailsProps {
  ask(before: string | null, limit: number): Promise<MailPage>;
  readonly columns: readonly Column<MailRow>[];
  /** Another than by time, in which the gateway sorts each answer for itself; empty: none. */
  readonly order: string;
}

export function SaveMails({ ask, columns, order }: SaveMailsProps) {
  const { t } = useTranslation();
  const piece = async (before: string | null) => {
    const found = await ask(before, ANSWER_ROWS_MAX);
    const missing = found.silent.filter(({ hasCopy }) => !hasCopy);
    return {
      ...found,
      gaps: missing.map(({ name }) => `${t('mails.silent.title', { name })}. ${t('mails.silent.missing')}`),
    };
  };
  const by = order.replace(/\w+/, (field) => String(columns.findIndex((column) => column.order === field)));
  const sorted = ({ rows, rest, ...some }: SomeRows<MailRow>): SomeRows<MailRow> => ({
    ...some,
    rows: viewed(rows, columns, { search: '', filters: {}, order: by }),
    ...(rest && { rest: () => rest().then(sorted) }),
  });
  return (
    <ExportButton
      name={t('mails.title')}
      columns={columns}
      rows={() => followedRows(piece, FILE_ANSWERS_MAX).then(sorted)}
    />
  );
}
