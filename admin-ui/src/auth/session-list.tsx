/** A list of operator sessions, each with a button to end it. */
import { Group, Text } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { api } from '../api/client.ts';
import { SubtleButton } from '../components/buttons.tsx';
import { formatDateTime } from '../components/format.tsx';
import { RowList } from '../components/lists.tsx';
import { Caption, RowTitle, StatusBadge } from '../components/text.tsx';

type Row = Awaited<ReturnType<typeof api.signIn.sessions.query>>[number] & { readonly isThis?: boolean };

export function SessionList({ rows, onEnd }: { rows: readonly Row[]; onEnd: ((row: Row) => void) | null }) {
  const { t } = useTranslation();
  const methodOf = (row: Row): string => t(`sessions.method.${row.method}`);
  return (
    <RowList
      name={t('sessions.title')}
      rows={rows}
      empty={<Text className="sg-row">{t('sessions.none')}</Text>}
      columns={[
        { label: t('sessions.operator'), value: (row) => row.operator, filter: true },
        { label: t('sessions.by'), value: methodOf, filter: true },
        { label: t('sessions.address'), value: (row) => row.address },
        { label: t('sessions.opened'), value: (row) => row.openedAtMs, isTime: true },
        { label: t('sessions.used'), value: (row) => row.usedAtMs, isTime: true },
      ]}
      renderRow={(row) => (
        <Group key={row.id} className="sg-row" justify="space-between" gap="sm">
          <div className="sg-long">
            <RowTitle>
              {row.operator} · {row.address} · {methodOf(row)}
            </RowTitle>
            <Caption>
              {t('sessions.opened')}: {formatDateTime(row.openedAtMs)} · {t('sessions.used')}:{' '}
              {formatDateTime(row.usedAtMs)}
            </Caption>
          </div>
          {row.isThis && <StatusBadge tone="good">{t('sessions.this')}</StatusBadge>}
          {!row.isThis && onEnd && (
            <SubtleButton onClick={() => onEnd(row)}>{t('sessions.end')}</SubtleButton>
          )}
        </Group>
      )}
    />
  );
}
