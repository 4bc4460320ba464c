/** Sets up retention and erasure, with their background jobs. */

import { Lock } from '#domain/kernel/lock.ts';
import { SECOND_MS } from '#domain/kernel/time-units.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import type { History } from '#node/history/start-history.ts';
import { toCaSettings } from '#node/pki/ca/ca-ports.ts';
import { createCertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { watchClock } from '#node/platform/clock/clock-watch.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import { type ErasurePorts, resumeErasures } from './erasure/erase.ts';
import { createLocalErasure, type LocalErasure, type ScrubbableStore } from './erasure/local-erasure.ts';
import { createRetention, type ExpiringStore, type Retention } from './retention/retention.ts';

interface PrivacyPorts extends Omit<ErasurePorts, 'ca' | 'eraseLocally' | 'queryGateways'> {
  readonly log: Log;
  readonly cluster: Pick<ClusterClient, 'view' | 'isLeader'>;
  readonly history: Pick<History, 'traces' | 'reader' | 'queryGateways'>;
  /** The counts for reports. */
  readonly tally: ExpiringStore;
  readonly alertMonitor: ExpiringStore & ScrubbableStore;
  /** The journals of interrupted imports. */
  readonly imports: ExpiringStore & ScrubbableStore;
}

export interface Privacy {
  readonly retention: Retention;
  readonly localErasure: LocalErasure;
  /** Held while records are removed. Whoever stores records of other gateways must hold it too. */
  readonly removalLock: Lock;
  readonly jobs: readonly Job[];
}

export function startPrivacy(ports: PrivacyPorts): Privacy {
  const { layout, log, settings, ledger, keys, cluster } = ports;
  const { traces, reader, queryGateways } = ports.history;
  const removalLock = new Lock();
  const localErasure = createLocalErasure({ ...ports, traces, reader, removalLock });
  const retention = createRetention({ ...ports, traces, removalLock, clock: watchClock(layout, log) });
  const ca = createCertificateAuthority({ ledger, keys }, toCaSettings(settings));
  const erasurePorts: ErasurePorts = { ...ports, ca, queryGateways, eraseLocally: localErasure.erase };
  const jobs: Job[] = [
    {
      name: 'finish erasures',
      intervalMs: 10 * SECOND_MS,
      runAtStart: true,
      detached: true,
      run: () => resumeErasures(erasurePorts, () => cluster.isLeader('erasures')),
    },
    {
      name: 'erase addresses from local files',
      intervalMs: 5 * SECOND_MS,
      runAtStart: true,
      detached: true,
      run: () => localErasure.erase(),
    },
    {
      name: 'delete expired records',
      intervalMs: 10 * SECOND_MS,
      runAtStart: true,
      detached: true,
      run: retention.poll,
    },
  ];
  return { retention, localErasure, removalLock, jobs };
}
