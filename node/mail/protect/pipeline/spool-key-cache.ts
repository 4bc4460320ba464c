/**
 * Opens the keys of spooled mails with one question to `keys` for all mails that `receive` has taken within a second, instead of one
 * for each.
 *
 * What `keys` answers opens these mails only, which all come through here anyway; it is forgotten soon.
 */
import type { KeysPort } from '#node/pki/keys/port.ts';
import { type BoxSecret, ephemeralOf, openWithSecret } from '#node/storage/spool/sealed-box.ts';

const CACHE_TTL_MS = 5000; // Mails of one second that come later, since others were in front of them, ask again.

export function spoolKeyCache(
  keys: Pick<KeysPort, 'sealedKeySecret'>,
  keptMs: number = CACHE_TTL_MS,
): (box: Uint8Array) => Promise<Uint8Array> {
  const secrets = new Map<string, Promise<BoxSecret>>();

  function ask(box: Uint8Array): Promise<BoxSecret> {
    const name = ephemeralOf(box);
    const pending = keys.sealedKeySecret({ box });
    secrets.set(name, pending);
    const forget = (): void => void secrets.delete(name);
    pending.then(({ shared }) => {
      const end = (): void => {
        forget();
        shared.fill(0);
      };
      setTimeout(end, keptMs).unref();
    }, forget);
    return pending;
  }

  return async (box) => {
    for (;;) {
      const known = secrets.get(ephemeralOf(box));
      const secret = await (known ? known.catch(ignoreMalformed) : ask(box));
      if (secret) return openWithSecret(secret, box);
    }
  };
}

/** Null: it was asked by the box of another mail, which is damaged. */
function ignoreMalformed(error: Error & { readonly code?: string }): null {
  if (error.code !== 'malformed') throw error;
  return null;
}
