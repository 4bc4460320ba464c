/** Lists, imports and exports the private keys in PKCS#12 files. */
import type { KeyObject } from 'node:crypto';
import { Pkcs12Error } from '#node/formats/crypto/pkcs12/pkcs12-error.ts';
import { readPkcs12 } from '#node/formats/crypto/pkcs12/read-pkcs12.ts';
import { writePkcs12 } from '#node/formats/crypto/pkcs12/write-pkcs12.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import type { Pkcs12Listing } from '#node/pki/keys/port.ts';
import { parseAndValidateKey } from './pkcs8-keys.ts';

interface KeyFromPkcs12 {
  readonly pkcs8: Buffer;
  readonly publicKey: Buffer;
  /** The key's own certificate first, then all others in the file. */
  readonly certificates: Uint8Array[];
  /** How many keys the file holds. */
  readonly keyCount: number;
}

/** Lists a file's contents without its secrets. Errors: `wrong-password`, `malformed`. */
export function listPkcs12(p12: Uint8Array, password: string): Pkcs12Listing {
  const { keys, certificates } = openPkcs12(p12, password);
  const listed = keys.map(({ pkcs8, friendlyName, certificate }) => {
    try {
      return { friendlyName, certificate, publicKey: parseAndValidateKey(pkcs8).publicKey, problem: null };
    } catch (error) {
      if (!(error instanceof KeysError)) throw error;
      return { friendlyName, certificate, publicKey: null, problem: error.message };
    } finally {
      pkcs8.fill(0);
    }
  });
  return { keys: listed, certificates };
}

/** Extracts the key at `index`. Errors: `wrong-password`, `malformed`. */
export function keyFromPkcs12(p12: Uint8Array, password: string, index: number): KeyFromPkcs12 {
  const { keys, certificates } = openPkcs12(p12, password);
  const found = keys[index];
  try {
    if (!found) throw new KeysError('malformed', `the file holds ${keys.length} keys`);
    const own = found.certificate === null ? [] : [found.certificate];
    return {
      ...parseAndValidateKey(found.pkcs8),
      certificates: [...own, ...certificates.filter((certificate) => certificate !== found.certificate)],
      keyCount: keys.length,
    };
  } finally {
    for (const { pkcs8 } of keys) pkcs8.fill(0);
  }
}

function openPkcs12(p12: Uint8Array, password: string): ReturnType<typeof readPkcs12> {
  try {
    return readPkcs12(p12, password);
  } catch (error) {
    if (!(error instanceof Pkcs12Error)) throw error;
    throw new KeysError(error.code === 'wrong-password' ? 'wrong-password' : 'malformed', error.message);
  }
}

export function keysToPkcs12(request: {
  readonly keys: readonly {
    readonly key: KeyObject;
    readonly certificates: readonly Uint8Array[];
    readonly friendlyName: string;
  }[];
  readonly caCertificates: readonly Uint8Array[];
  readonly password: string;
}): Buffer {
  const keys = request.keys.map(({ key, ...entry }) => {
    return { ...entry, pkcs8: key.export({ format: 'der', type: 'pkcs8' }) };
  });
  const file = writePkcs12({ ...request, keys });
  for (const { pkcs8 } of keys) pkcs8.fill(0);
  return file;
}
