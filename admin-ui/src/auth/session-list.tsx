/** A table of operator sessions, which can be ended one by one or together. */

import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import type { api } from '#ui/api/client.ts';
import { runForEach } from '#ui/components/bulk-action.ts';
import { DangerButton } from '#ui/components/buttons.tsx';
import { formatDateTime } from '#ui/components/format.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { Hint, StatusBadge } from '#ui/components/text.tsx';
import { toast } from '#ui/components/toast.tsx';

export type SessionRow = Awaited<ReturnType<typeof api.signIn.sessions.query>>[number] & {
  /** Whether this is the caller's own, current session. */
  readonly isThis?: boolean;
};

/** Shows a warning if a session could be ended only on this gateway. */
export async function endSessions(
  rows: readonly SessionRow[],
  end: (id: string) => Promise<{ isEverywhere: boolean }>,
  t: TFunction,
): Promise<void> {
  const results = await runForEach(
    rows,
    (row) => `${row.operator}, ${row.address}`,
    ({ id }) => end(id),
  );
  if (results.some(({ isEverywhere }) => !isEverywhere)) toast(t('sessions.endedHere'), 'warn');
  else if (rows.length === 1) toast(t('sessions.ended'));
}

export function SessionList({
  rows,
  onEnd,
}: {
  rows: readonly SessionRow[];
  onEnd: ((rows: readonly SessionRow[]) => void) | null;
}) {
  const { t } = useTranslation();
  const methodLabel = (row: SessionRow): string => t(`sessions.method.${row.method}`);
  return (
    <DataTable
      bare
      name={t('sessions.title')}
      rows={rows}
      empty={
        <Hint px="md" pb="md">
          {t('sessions.none')}
        </Hint>
      }
      columns={[
        { label: t('sessions.operator'), value: (row) => row.operator, filter: true },
        { label: t('sessions.by'), value: methodLabel, filter: true },
        { label: t('sessions.address'), value: (row) => row.address },
        { label: t('sessions.opened'), value: (row) => row.openedAtMs, isTime: true },
        { label: t('sessions.used'), value: (row) => row.usedAtMs, isTime: true },
      ]}
      rowKey={(row) => row.id}
      rowLabel={(row) => `${row.operator}, ${row.address}, ${formatDateTime(row.openedAtMs)}`}
      rowActions={(row) =>
        row.isThis ? (
          <StatusBadge tone="good">{t('sessions.this')}</StatusBadge>
        ) : (
          onEnd && <DangerButton onClick={() => onEnd([row])}>{t('sessions.end')}</DangerButton>
        )
      }
      isSelectable={(row) => !row.isThis}
      bulkActions={
        onEnd !== null &&
        ((selected) => (
          <DangerButton onClick={() => onEnd(selected)}>{t('sessions.endSelected')}</DangerButton>
        ))
      }
    />
  );
}
