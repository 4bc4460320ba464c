/** Deletes the mailboxes that were created in demo mode when the server goes live. */
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { syncFolder } from '#node/platform/files/atomic/sync-folder.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';

const CONTENTS = ['rows', 'items', 'posts', 'failed-sign-ins.json'];

const MARKER = 'created-in-demo-mode';

export const isDemoStore = (folder: string): boolean => existsSync(join(folder, MARKER));

interface ServerMode {
  readonly isDemo: boolean;
  readonly isBuiltIn: boolean;
  /** No token has been issued since it last ran as a built-in server. */
  readonly wasBuiltIn: boolean;
}

/** Call before the store is opened. Only a store that a built-in server created in demo mode is ever deleted. */
export function discardDemoMailboxes(folder: string, { isDemo, isBuiltIn, wasBuiltIn }: ServerMode): void {
  const marker = join(folder, MARKER);
  if (isDemo) {
    const isNew = CONTENTS.every((name) => !existsSync(join(folder, name)));
    if (isNew && isBuiltIn) writeDurable(marker, '');
    return;
  }
  if (!existsSync(marker)) return;
  // A server that is paired with a token must be free for any gateway.
  const names = isBuiltIn ? CONTENTS : [...CONTENTS, 'owner.json'];
  if (wasBuiltIn) for (const name of names) rmSync(join(folder, name), { recursive: true, force: true });
  rmSync(marker);
  syncFolder(folder); // If the marker came back after a power cut, real messages would be deleted.
}
