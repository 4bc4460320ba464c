/** Reports the other gateways' counts for a topic, on pages that show only this gateway's data. */
import { useTranslation } from 'react-i18next';
import { formatNumber } from '#ui/components/format.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { type CountsRequest, useOtherGateways } from './use-other-gateways.ts';

/** Omits the gateways whose counts are all zero. */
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
