/** What the cluster's other gateways have, for pages that show one gateway's part of something. */
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import type { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { formatNumber } from '#ui/components/format.tsx';
import { Notice } from '#ui/components/notice.tsx';

const REFRESH_MS = 15_000;

type CountsRequest = Parameters<typeof api.status.otherGateways.query>[0];

/** Empty on a standalone gateway, at a past moment, and until the gateways have responded. */
export function useOtherGateways(request: CountsRequest) {
  const enabled = useCan()('status.otherGateways');
  const options = { refetchInterval: REFRESH_MS, enabled };
  return useQuery(trpc.status.otherGateways.queryOptions(request, options)).data ?? [];
}

/** Leaves out the gateways that have nothing. */
export function OtherGatewaysNotice(request: CountsRequest) {
  const { t } = useTranslation();
  return useOtherGateways(request).map(({ name, counts, isOutdated }) => {
    if (counts === null)
      return (
        <Notice key={name} tone="warn">
          {t(isOutdated ? 'otherGateways.outdated' : 'otherGateways.unreachable', { name })}
        </Notice>
      );
    const entries = Object.entries(counts);
    if (entries.every(([, count]) => count === 0)) return null;
    const numbers = Object.fromEntries(entries.map(([key, count]) => [key, formatNumber(count)]));
    return (
      <Notice key={name} tone="calm">
        {t(`otherGateways.counts.${request.topic}`, { ...numbers, name })} {t('otherGateways.details')}
      </Notice>
    );
  });
}
