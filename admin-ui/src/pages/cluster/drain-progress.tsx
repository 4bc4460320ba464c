/** The progress of draining a gateway, in one sentence. Renders nothing until the gateway reports it. */
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { useCan } from '../../auth/use-session.ts';
import { BodyText } from '../../components/text.tsx';

const REFRESH_MS = 2_000;

export function DrainProgress({ node }: { node: string }) {
  const { t } = useTranslation();
  const can = useCan();
  const { data } = useQuery({
    queryKey: ['cluster', 'draining', node],
    queryFn: () => api.cluster.draining.query({ member: node }),
    refetchInterval: REFRESH_MS,
    enabled: can('cluster.draining'),
  });
  if (!data) return null;
  const { left, handedOver, waitsFor } = data;
  const progress = t('cluster.drain.left', { count: left, handedOver });
  return <BodyText aria-live="polite">{waitsFor === '' ? progress : `${progress} (${waitsFor})`}</BodyText>;
}
