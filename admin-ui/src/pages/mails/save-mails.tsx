/** Saves the mails that a search finds as a file: the newest, when there are very many. */
import { Group } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { api } from '../../api/client.ts';
import type { MailRow } from '../../api/types.ts';
import { ExportButton, type SomeRows } from '../../parts/export-button.tsx';
import { mailColumns } from './mail-columns.ts';
import { protectionWords } from './mail-line.tsx';

const PART_ROWS = 100; // The gateways give no more at once.
const PARTS_MAX = 100; // Some seconds of waiting.

type Ask = (before: string | null, limit: number) => ReturnType<typeof api.mails.list.query>;

async function newest(ask: Ask): Promise<SomeRows<MailRow>> {
  const rows: MailRow[] = [];
  let before: string | null = null;
  for (let part = 0; part < PARTS_MAX; part++) {
    const found = await ask(before, PART_ROWS);
    rows.push(...found.rows);
    before = found.next;
    if (before === null) return { rows, isCut: found.silent.length > 0 };
  }
  return { rows, isCut: true };
}

export function SaveMails({ ask }: { ask: Ask }) {
  const { t } = useTranslation();
  return (
    <Group justify="flex-end">
      <ExportButton
        name={t('mails.title')}
        columns={[
          ...mailColumns<MailRow>(t, (row) => row.atMs),
          { label: t('list.state'), value: (row) => t(`mailState.${row.state}`) },
          { label: t('list.details'), value: (row) => protectionWords(row, t).join(', ') },
        ]}
        rows={() => newest(ask)}
      />
    </Group>
  );
}
