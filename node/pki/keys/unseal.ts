/** Opens secrets and files that are sealed to the keys of the `keys` process. */

import { type OpenedFile, openSealedFile } from '#node/storage/spool/sealed-file.ts';
import type { KeysPort } from './port.ts';

/** Decrypts a password or private key that is stored in the event log. */
export async function openSecret(keys: Pick<KeysPort, 'openToken'>, token: string): Promise<string> {
  return Buffer.from(await keys.openToken({ purpose: 'server-password', token })).toString('utf8');
}

/** Opens a sealed file for the duration of `use`. */
export async function withSealedFile<Header, Result>(
  path: string,
  keys: Pick<KeysPort, 'openSealedKey'>,
  use: (file: OpenedFile<Header>) => Result | Promise<Result>,
): Promise<Result> {
  const file = await openSealedFile<Header>(path, (box) => keys.openSealedKey({ box }));
  try {
    return await use(file);
  } finally {
    file.close();
  }
}
