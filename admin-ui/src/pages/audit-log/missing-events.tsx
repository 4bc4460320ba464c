/** Says what this gateway's audit log, and therefore an export of it, lacks. */
import { useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import type { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { formatDateTime } from '#ui/components/format.tsx';
import { Notice } from '#ui/components/notice.tsx';

type MissingEvents = Awaited<ReturnType<typeof api.logExport.missing.query>>[number];

export const describeMissing = (t: TFunction, missing: MissingEvents): string =>
  missing.kind === 'no-majority'
    ? t('log.missing.no-majority', { time: formatDateTime(missing.sinceMs) })
    : t(`log.missing.${missing.kind}`, { ...missing });

export function MissingEventsNotice() {
  const { t } = useTranslation();
  const can = useCan();
  const enabled = can('logExport.missing');
  const { data = [] } = useQuery({ ...trpc.logExport.missing.queryOptions(), enabled });
  if (data.length === 0) return null;
  return (
    <Notice tone="warn" title={t('log.missing.title')}>
      {data.map((missing) => describeMissing(t, missing)).join(' ')}
    </Notice>
  );
}
