/** Whether this gateway can accept mail now. The SMTP greeting and the health endpoint both report this. */
import type { ReceiveContext } from './context.ts';

export type NotReadyReason =
  'stopping' | 'disk-failed' | 'run-level' | 'drained' | 'no-second-copy' | 'disk-full';

/** Returns null if it can. `drained` includes a gateway that was removed from its cluster. */
export function notReadyReason(context: ReceiveContext): NotReadyReason | null {
  if (context.isStopping()) return 'stopping';
  const spool = context.spool.getState(0);
  if (spool === 'broken') return 'disk-failed';
  if (!context.acceptsMail()) return 'run-level';
  if (!context.replicator.isAccepting()) return 'drained';
  if (context.lacksReplicaTarget()) return 'no-second-copy';
  return spool === 'full' ? 'disk-full' : null;
}
