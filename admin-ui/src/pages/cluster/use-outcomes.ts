/** Says when what the cluster was doing with its members has come about, while the page is open. */
import { useEffect, useRef } from 'react';
import { useTranslation } from 'react-i18next';
import type { ClusterStatus } from '../../api/types.ts';
import { toast } from '../../components/toast.tsx';

export function useOutcomes(status: ClusterStatus | undefined): void {
  const { t } = useTranslation();
  const before = useRef<ClusterStatus | undefined>(undefined);
  useEffect(() => {
    const last = before.current;
    before.current = status;
    if (!last || !status) return;
    const isGone = (node: string): boolean => !status.members.some((member) => member.node === node);
    const { replacement, departure } = last;
    const isOver = replacement !== null && status.replacement === null && isGone(replacement.node);
    // A witness is gone before the new one comes: then it was called off.
    const lacksWitness =
      replacement?.now.stage === 'token' && !status.members.some(({ role }) => role === 'witness');
    if (isOver && !lacksWitness) toast(t('cluster.replace.done', { name: replacement.name }));
    else if (departure && isGone(departure.node)) toast(t('cluster.remove.done', { name: departure.name }));
  }, [status, t]);
}
