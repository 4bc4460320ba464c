/**
 * What a cluster changes in accepting a mail: its name, and a second copy on another gateway before 250.
 *
 * On a gateway of its own nothing of it costs more than a look at the clock.
 */
import type { Layout } from '#node/platform/config/layout.ts';
import { ipcClient } from '#node/platform/ipc/client.ts';
import { tokenFileOf } from '#node/platform/ipc/server.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { WhileSpooling } from '#node/storage/spool/incoming-mail.ts';
import { SpoolError } from '#node/storage/spool/spool-writer.ts';
import type { CopyAnswer, ShadowCalls } from './local-wire.ts';
import { spoolPolicyFrom } from './spool-policy.ts';
import { COPY_BYTES_PER_MS, COPY_MS } from './timing.ts';

/** A gateway of its own is always in its first epoch. */
const EPOCH = 1;

export interface SecondCopy {
  /** What new mails are named by. */
  naming(): { readonly node: string; readonly epoch: number };
  /** False while the gateway leaves the cluster, and after it was removed. */
  accepting(): boolean;
  /** After a start: `accepting` is up to date, and a message would get its copy if one is required. */
  isReady(): Promise<boolean>;
  /** False while a mail would be refused for want of a second copy. */
  possible(): Promise<boolean>;
  /** For `SpoolWriter.commit`; rejects with a SpoolError `not-copied`. Null: one copy is enough. */
  whileSpooling(spoolId: string): WhileSpooling | null;
  close(): void;
}

/** A session that began before goes on to send mails: they would be left behind. */
const leaving: WhileSpooling = async () => {
  throw new SpoolError('not-copied', 'this gateway gives away its mails');
};

export function secondCopy(layout: Layout, node: string, log: Log): SecondCopy {
  const policy = spoolPolicyFrom(layout.spoolPolicy, (error) =>
    log.error({ error: error.message }, 'policy of the cluster not read'),
  );
  const client = copyClient(layout);
  const possible = async (): Promise<boolean> =>
    policy.current()?.shadow !== 'require' || (await client.possible());
  return {
    naming: () => policy.current() ?? { node, epoch: EPOCH },
    accepting: () => policy.current()?.accepting ?? true,
    possible,
    async isReady() {
      if (policy.current() === null) return true;
      const accepting = await client.accepting();
      return accepting === policy.current()?.accepting && (!accepting || (await possible()));
    },
    whileSpooling(spoolId) {
      const { shadow: mode = 'off', accepting = true } = policy.current() ?? {};
      if (!accepting) return leaving;
      if (mode === 'off') return null;
      return async (sizeBytes, bytes) => {
        const outcome = await client.copy(spoolId, sizeBytes, bytes);
        if (outcome === 'copied' || (outcome === 'none' && mode === 'prefer')) return;
        throw new SpoolError('not-copied', `no second copy: ${outcome}`);
      };
    },
    close: () => client.close(),
  };
}

/**
 * `receive` (and the desk, for answers of partners) asks its gateway's `peer` process for a copy of a mail that is being accepted.
 *
 * Shape:  id and sealed octets (null: its `<spoolId>.tmp` is complete) → whether another gateway has it durably.
 * Errors: never rejects: a process that is not there has made no copy, nor has one that takes longer than a copy may.
 */
export interface CopyClient {
  copy(spoolId: string, sizeBytes: number, bytes: Uint8Array | null): Promise<CopyAnswer['outcome']>;
  /** Whether another gateway is there to take one. */
  possible(): Promise<boolean>;
  /** Null while `peer` does not know the state of the cluster. */
  accepting(): Promise<boolean | null>;
  close(): void;
}

function copyClient(layout: Layout): CopyClient {
  const ipc = ipcClient(layout.shadowSocket, tokenFileOf(layout.shadowSocket));
  return {
    async copy(spoolId, sizeBytes, bytes) {
      const request: ShadowCalls['copy'] = { spoolId, sizeBytes, bytes };
      const limitMs = COPY_MS + sizeBytes / COPY_BYTES_PER_MS;
      let timer: NodeJS.Timeout | undefined;
      const late = new Promise<'none'>((resolve) => {
        timer = setTimeout(resolve, limitMs, 'none');
      });
      const query = ipc.call<CopyAnswer>('copy', request).then(
        ({ outcome }) => outcome,
        () => 'none' as const,
      );
      try {
        return await Promise.race([query, late]);
      } finally {
        clearTimeout(timer);
      }
    },
    possible: () => ipc.call<boolean>('possible', null).catch(() => false),
    accepting: () => ipc.call<boolean | null>('accepting', null).catch(() => null),
    close: () => ipc.close(),
  };
}
