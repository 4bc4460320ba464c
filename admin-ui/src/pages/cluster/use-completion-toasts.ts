/** Shows a toast when a removal, replacement or switchover finishes while the Cluster page is open. */

import { useEffect, useRef } from 'react';
import { useTranslation } from 'react-i18next';
import type { ClusterStatus } from '#ui/api/types.ts';
import { toast } from '#ui/components/toast.tsx';

export function useCompletionToasts(status: ClusterStatus | undefined): void {
  const { t } = useTranslation();
  const previousStatus = useRef<ClusterStatus | undefined>(undefined);
  useEffect(() => {
    const previous = previousStatus.current;
    previousStatus.current = status;
    if (!previous || !status) return;
    const isRemoved = (node: string): boolean => !status.members.some((member) => member.node === node);
    const { replacement, departure, switchover } = previous;
    const voter = status.members.find(({ role }) => role === 'voter');
    if (switchover && status.switchover === null && voter?.node === switchover.node)
      toast(t('cluster.switchover.done', { name: switchover.name }));
    const isReplacementOver =
      replacement !== null && status.replacement === null && isRemoved(replacement.node);
    // A witness is removed before its successor joins, so if none is left, the replacement was cancelled.
    const lacksWitness =
      replacement?.now.stage === 'token' && !status.members.some(({ role }) => role === 'witness');
    if (isReplacementOver && !lacksWitness) toast(t('cluster.replace.done', { name: replacement.name }));
    else if (departure && isRemoved(departure.node))
      toast(t('cluster.remove.done', { name: departure.name }));
  }, [status, t]);
}
