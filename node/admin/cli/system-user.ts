/** Who sits at the command line, where that says more than `cli`: the gateway writes it beside the reason of a change. */
import { statSync } from 'node:fs';
import { userInfo } from 'node:os';
import type { Layout } from '#node/platform/config/layout.ts';

/** Null: the gateway's own user, and nobody became it by `sudo`. */
export function systemUserOf({ root }: Layout): string | null {
  if (process.env.SUDO_USER) return process.env.SUDO_USER;
  const uid = process.getuid?.();
  try {
    return statSync(root).uid === uid ? null : userInfo().username;
  } catch {
    return `uid ${uid}`; // It has no name, or there is no gateway.
  }
}
