/** How many certificates an action would order from external CAs. */

import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import type { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import { Notice } from '#ui/components/notice.tsx';

export function OrderForecast(request: Parameters<typeof api.issuers.forecast.query>[0]) {
  const { t } = useTranslation();
  const { data } = useQuery(trpc.issuers.forecast.queryOptions(request));
  if (!data || (data.orders === 0 && request.reissue)) return null;
  return (
    <Notice tone={data.overLimit > 0 ? 'warn' : 'calm'}>
      {t('issuers.forecast', { count: data.orders })}{' '}
      {data.overLimit > 0 && t('issuers.overLimit', { number: data.overLimit })}{' '}
      {request.connection && t('issuers.later')}
    </Notice>
  );
}
