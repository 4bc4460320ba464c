/** Serves the calls from this gateway's `receive`, `protect` and `send` processes on two sockets (local-protocol.ts). */
import { createReadStream, type ReadStream } from 'node:fs';
import { join } from 'node:path';
import type { Layout } from '#node/platform/config/layout.ts';
import { type IpcServer, startIpcServer } from '#node/platform/ipc/server.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { RunningProcess } from '#node/platform/runtime/running-process.ts';
import { isSpoolId } from '#node/storage/spool/spool-id.ts';
import type {
  CopyReply,
  CopyRequest,
  ProgressCalls,
  ProgressNotification,
  ShadowCalls,
} from '../protocol/local-protocol.ts';
import { OUTCOME_DELAY_MS } from '../protocol/timing.ts';
import { findIncomingFile } from './local-messages.ts';
import type { OwnerSide } from './owner-side.ts';

const READ_BUFFER_BYTES = 64 * 1024; // A small read-ahead keeps memory use low with eight large messages at once.

export type DeliveredNotification = Extract<ProgressNotification, { type: 'delivered' }>;

export interface ProgressServerPorts
  extends Pick<OwnerSide, 'registry' | 'copier' | 'ownSpool' | 'fence' | 'reconciler' | 'drain'> {
  readonly layout: Layout;
  /** Whether the 250 reply waits for a copy. */
  readonly isRequired: () => boolean;
  /** Whether the gateway accepts mail; null until the state of the cluster is known. */
  readonly accepting: () => boolean | null;
  /** Whether no other gateway responds. */
  readonly lacksReplicaTarget: () => boolean;
  readonly isSuperseded: () => boolean;
  /** Called while the registry still has the message. */
  readonly onDelivered: (notification: DeliveredNotification) => void;
  readonly log: Log;
}

export async function serveProgress(ports: ProgressServerPorts): Promise<RunningProcess> {
  const { layout, copier, ownSpool, log } = ports;
  const receiver = new NotificationReceiver(ports);
  const onError = (error: unknown, method: string): void =>
    log.error({ method, error: (error as Error).stack }, 'fault');
  const servers: IpcServer[] = [
    await startIpcServer<ShadowCalls>(layout.shadowSocket, {
      calls: {
        copy: (request) => copyMessage(ports, request),
        canCopy: () => copier.canCopy(),
        accepting: ports.accepting,
        lacksReplicaTarget: ports.lacksReplicaTarget,
      },
      onError,
    }),
    await startIpcServer<ProgressCalls>(layout.progressSocket, {
      calls: {
        notify: ({ notifications }) => receiver.apply(notifications),
        extension: ports.fence.extension,
        verdicts: ({ ids }) => ({
          verdicts: ids.map((id) => (ports.drain.isHandingOver(id) ? 'wait' : ownSpool.verdict(id))),
        }),
      },
      onError,
    }),
  ];
  return {
    async stop() {
      for (const server of servers) await server.close();
      receiver.stop();
    },
  };
}

async function copyMessage(
  ports: ProgressServerPorts,
  { spoolId, sizeBytes, bytes }: CopyRequest,
): Promise<CopyReply> {
  const { layout, registry, copier, log } = ports;
  if (!isSpoolId(spoolId)) return { outcome: 'none' };
  const body = (): Uint8Array | ReadStream =>
    bytes ?? createReadStream(incomingPath(layout, spoolId), { highWaterMark: READ_BUFFER_BYTES });
  const isRequired = ports.isRequired();
  const result = await copier
    .copy(spoolId, sizeBytes, body, isRequired ? 'require' : 'prefer')
    .catch((error: Error) => {
      log.warn({ spoolId, error: error.message }, 'message could not be copied');
      return { holder: null, mayExist: true };
    });
  if (result === 'deposed' || ports.isSuperseded()) return { outcome: 'deposed' };
  if (result.holder !== null) registry.register(spoolId, result.holder);
  else if (!isRequired && result.mayExist) registry.register(spoolId, null);
  else if (!isRequired) registry.registerWithoutCopy(spoolId);
  return { outcome: result.holder === null ? 'none' : 'copied' };
}

/** Applies progress notifications to the registry, and passes the progress on to the holders. */
class NotificationReceiver {
  readonly #ports: ProgressServerPorts;
  readonly #changed = new Set<string>();
  #decided: string[] = [];
  #outcomeTimer: NodeJS.Timeout | undefined;

  constructor(ports: ProgressServerPorts) {
    this.#ports = ports;
  }

  apply(notifications: readonly ProgressNotification[]): void {
    const { registry, reconciler } = this.#ports;
    for (const notification of notifications) {
      const { type, spoolId } = notification;
      if (notification.type === 'delivered') this.#ports.onDelivered(notification);
      const result = registry.apply(notification);
      if (result === 'done') {
        this.#changed.delete(spoolId);
        reconciler.onMessageDone(spoolId);
      } else if (result === 'progress') {
        if (type === 'decided' && this.#isOnlyQueued(spoolId)) this.#scheduleOutcome(spoolId);
        else this.#changed.add(spoolId);
      }
      if (type === 'dequeued' && registry.get(spoolId)?.hasQuarantinedPart) reconciler.scheduleReconcile();
    }
    // Send progress once per batch, since most messages finish before the holder needs it.
    for (const id of this.#changed) reconciler.sendProgress(id);
    this.#changed.clear();
  }

  stop(): void {
    clearTimeout(this.#outcomeTimer);
  }

  #isOnlyQueued(spoolId: string): boolean {
    const { hasQuarantinedPart, delivered, dequeued } = this.#ports.registry.get(spoolId)!;
    return !hasQuarantinedPart && delivered.size + dequeued.size === 0;
  }

  /** Delays sending the outcome, because most messages are delivered before their holder needs it. */
  #scheduleOutcome(spoolId: string): void {
    this.#decided.push(spoolId);
    if (this.#decided.length > 1) return;
    this.#outcomeTimer = setTimeout(() => {
      for (const id of this.#decided) this.#ports.reconciler.sendProgress(id);
      this.#decided = [];
    }, OUTCOME_DELAY_MS);
  }
}

/** The complete file of a message that is being accepted. */
function incomingPath(layout: Layout, spoolId: string): string {
  return findIncomingFile(layout, spoolId) ?? join(layout.spoolIncoming, `${spoolId}.tmp`);
}
