/** Saves the mails that a search finds: in one file, or in several when there are very many. */
import { useTranslation } from 'react-i18next';
import type { MessagePage, MessageRow } from '../../api/types.ts';
import { fetchByCursor } from '../../components/all-pages.ts';
import { ExportButton } from '../../components/export-button.tsx';
import { applyView, type Column, type PartialRows } from '../../components/list-view.ts';

export const RESPONSE_ROWS_MAX = 1_000; // The gateway gives no more at once.
const EXPORT_RESPONSES_MAX = 20; // Some seconds of waiting.

interface ExportMessagesProps {
  fetchPage(before: string | null, limit: number): Promise<MessagePage>;
  readonly columns: readonly Column<MessageRow>[];
  /** Another than by time, in which the gateway sorts each answer for itself; empty: none. */
  readonly order: string;
}

export function ExportMessages({ fetchPage, columns, order }: ExportMessagesProps) {
  const { t } = useTranslation();
  const batch = async (before: string | null) => {
    const found = await fetchPage(before, RESPONSE_ROWS_MAX);
    const missing = found.silent.filter(({ hasCopy }) => !hasCopy);
    return {
      ...found,
      gaps: missing.map(({ name }) => `${t('mails.silent.title', { name })}. ${t('mails.silent.missing')}`),
    };
  };
  const by = order.replace(/\w+/, (field) => String(columns.findIndex((column) => column.order === field)));
  const sorted = ({ rows, rest, ...some }: PartialRows<MessageRow>): PartialRows<MessageRow> => ({
    ...some,
    rows: applyView(rows, columns, { search: '', filters: {}, order: by }),
    ...(rest && { rest: () => rest().then(sorted) }),
  });
  return (
    <ExportButton
      name={t('mails.title')}
      columns={columns}
      rows={() => fetchByCursor(batch, EXPORT_RESPONSES_MAX).then(sorted)}
    />
  );
}
