/**
 * The file in which `peer` publishes how messages are accepted in a cluster, for processes that cannot call it.
 *
 * Without the file the gateway is standalone: nothing is copied, and messages are named after the `node` setting and
 * epoch 1. The file is reread at most every RELOAD_INTERVAL_MS. If it is unreadable, the last policy stays in force. After a
 * power failure it can be empty, and nothing is then accepted until `peer` has rewritten it.
 */

import { readFileSync, statSync } from 'node:fs';
import { z } from 'zod';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { WORLD_READABLE_MODE } from '#node/platform/files/modes.ts';

const RELOAD_INTERVAL_MS = 250; // A message named with an outdated epoch is still found, since ids are unique and epochs only order them.

const policySchema = z.object({
  v: z.literal(1),
  /** The node id and epoch used in the ids of new messages. */
  node: z.string(),
  /** The spool epoch, which increases each time the spool is taken over or handed back. */
  epoch: z.number().int().nonnegative(),
  /** Whether the 250 reply needs a second copy (`require`), tries for one (`prefer`), or does without. */
  shadow: z.enum(['require', 'prefer', 'off']),
  /** False while the gateway is leaving the cluster, and after it was removed. */
  accepting: z.boolean(),
});

export type SpoolPolicy = z.infer<typeof policySchema>;

/** The safe default when the file exists but has never been readable. */
const FALLBACK_POLICY: SpoolPolicy = { v: 1, node: '', epoch: 0, shadow: 'require', accepting: false };

export interface SpoolPolicySource {
  /** Null outside a cluster. */
  current(): SpoolPolicy | null;
}

export function watchSpoolPolicy(path: string, onError: (error: Error) => void): SpoolPolicySource {
  let policy: SpoolPolicy | null = null;
  let version = '';
  let checkedMs = Number.NEGATIVE_INFINITY;

  function reload(): void {
    try {
      const { ino, mtimeMs, size } = statSync(path);
      const fileVersion = `${ino} ${mtimeMs} ${size}`;
      if (fileVersion === version) return;
      policy = policySchema.parse(JSON.parse(readFileSync(path, 'utf8')));
      version = fileVersion;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') {
        policy = null;
        version = '';
      } else {
        policy ??= FALLBACK_POLICY;
        onError(error as Error);
      }
    }
  }

  return {
    current() {
      const nowMs = performance.now();
      if (nowMs - checkedMs >= RELOAD_INTERVAL_MS) {
        checkedMs = nowMs;
        reload();
      }
      return policy;
    },
  };
}

export function writeSpoolPolicy(path: string, policy: SpoolPolicy): void {
  replaceFile(path, JSON.stringify(policy), WORLD_READABLE_MODE);
}
