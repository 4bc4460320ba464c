/**
 * What a cluster changes in accepting a mail: its name, and a second copy on another gateway before 250.
 *
 * On a gateway of its own nothing of it costs more than a look at the clock.
 */
import type { Layout } from '#node/platform/config/layout.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { WhileSpooling } from '#node/storage/spool/incoming-mail.ts';
import { SpoolError } from '#node/storage/spool/spool-writer.ts';
import { copyClient } from './copy-client.ts';
import { spoolPolicyFrom } from './spool-policy.ts';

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
