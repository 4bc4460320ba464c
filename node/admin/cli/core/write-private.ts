/** Saves a download so that only its owner can read it. */

import { writeFileSync } from 'node:fs';

export function writePrivate(path: string, { base64 }: { readonly base64: string }): void {
  writeFileSync(path, Buffer.from(base64, 'base64'), { mode: 0o600 });
}
