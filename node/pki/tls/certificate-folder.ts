/**
 * A TLS server's key and the certificate that our own authority issues for it, in a folder of the process that serves.
 *
 * The process makes the key and never gives it away: `key.pem`, with the public part beside it in `public.pem` as the
 * request. `protect` answers it with `certificate.pem` (node/pki/ca/server-certificates.ts) and takes `public.pem` away when
 * a new key is wanted: before the end of the certificate, or when it was revoked. A certificate that does not fit the
 * key is none.
 */

import { createPublicKey, generateKeyPairSync, X509Certificate } from 'node:crypto';
import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { FILE_MODE, FOLDER_MODE, SHOWN_MODE } from '#node/platform/files/modes.ts';
import { readIfExists } from '#node/platform/files/read-if-exists.ts';
import type { Log } from '#node/platform/runtime/log.ts';

const POLL_MS = 500; // At the first start the certificate is there a moment after the authority; later it never hurries.

export const keyPath = (folder: string): string => join(folder, 'key.pem');
export const publicKeyPath = (folder: string): string => join(folder, 'public.pem');
/** The server's certificate first, then its issuers without the root. */
export const certificatePath = (folder: string): string => join(folder, 'certificate.pem');

/** DER of all certificates in a PEM file. */
export const certificatesIn = (pem: Buffer): Uint8Array[] =>
  (pem.toString('latin1').match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []).map(
    (item) => new X509Certificate(item).raw,
  );

/** PEM. */
export interface ServerCertificate {
  readonly cert: Buffer;
  readonly key: Buffer;
}

/** Written as a whole. */
export function writeAtomically(path: string, content: string, mode: number): void {
  writeFileSync(`${path}.tmp`, content, { mode });
  renameSync(`${path}.tmp`, path);
}

/** P-256: every TLS 1.2 implementation has it, and a key is made in no time. */
function makeKey(folder: string): void {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  writeAtomically(keyPath(folder), privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(), FILE_MODE);
  // Last: whoever finds it finds the key that it belongs to.
  writeAtomically(
    publicKeyPath(folder),
    publicKey.export({ type: 'spki', format: 'pem' }).toString(),
    SHOWN_MODE,
  );
}

/** Null also for the one that was `previous`: parsing it twice a second would be most of what an idle process does. */
function certificateOf(folder: string, previous: Buffer | null): ServerCertificate | null {
  const cert = readIfExists(certificatePath(folder));
  if (!cert || previous?.equals(cert)) return null;
  const key = readIfExists(keyPath(folder));
  if (!key) return null;
  return new X509Certificate(cert).publicKey.equals(createPublicKey(key)) ? { cert, key } : null;
}

/**
 * Keeps a key in the folder and tells every certificate that comes for it, the one that is there already included.
 * Gives the function that stops it. Errors of the disk are logged and tried again.
 */
export function followCertificate(
  folder: string,
  log: Log,
  on: (certificate: ServerCertificate) => void,
): () => void {
  if (!process.permission) mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  let previous: Buffer | null = null;
  const poll = (): void => {
    try {
      if (readIfExists(publicKeyPath(folder)) === null) makeKey(folder);
      const found = certificateOf(folder, previous);
      if (!found) return;
      previous = found.cert;
      on(found);
    } catch (error) {
      log.error(
        { error: (error as Error).message },
        'could not read the TLS certificate from the internal CA',
      );
    }
  };
  poll();
  const timer = setInterval(poll, POLL_MS);
  return () => clearInterval(timer);
}
