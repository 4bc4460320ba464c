/**
 * A TLS server's key and its certificate from our own CA, in a folder owned by the serving process.
 *
 * The process generates `key.pem`, which it never shares, and writes the public key to `public.pem` as its request.
 * `protect` responds with `certificate.pem` (node/pki/ca/certificate-issuer.ts), and deletes `public.pem` when a new
 * key is needed: before expiry or after revocation. A certificate that does not match the key is ignored.
 */

import { createPublicKey, generateKeyPairSync, X509Certificate } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { FILE_MODE, FOLDER_MODE, WORLD_READABLE_MODE } from '#node/platform/files/modes.ts';
import { readIfExists } from '#node/platform/files/read-if-exists.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { poll } from '#node/platform/runtime/poll.ts';

const POLL_MS = 500; // Short for the first start, so that the certificate is in use moments after the CA is created.

export const keyPath = (folder: string): string => join(folder, 'key.pem');
export const publicKeyPath = (folder: string): string => join(folder, 'public.pem');
/** The server's certificate first, then its issuers without the root. */
export const certificatePath = (folder: string): string => join(folder, 'certificate.pem');

/** DER of all certificates in a PEM file. */
export const parsePemCertificates = (pem: Buffer): Uint8Array[] =>
  (pem.toString('latin1').match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []).map(
    (item) => new X509Certificate(item).raw,
  );

/** PEM. */
export interface ServerCertificate {
  readonly cert: Buffer;
  readonly key: Buffer;
}

/** P-256, which every TLS 1.2 implementation supports and which is fast to generate. */
function generateServerKey(folder: string): void {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  replaceFile(keyPath(folder), privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(), FILE_MODE);
  // Written last, so that its private key always exists.
  const publicPem = publicKey.export({ type: 'spki', format: 'pem' }).toString();
  replaceFile(publicKeyPath(folder), publicPem, WORLD_READABLE_MODE);
}

/** Also returns null if the file equals `previous`, since parsing it twice a second would be most of an idle process's work. */
function readChangedCertificate(folder: string, previous: Buffer | null): ServerCertificate | null {
  const cert = readIfExists(certificatePath(folder));
  if (!cert || previous?.equals(cert)) return null;
  const key = readIfExists(keyPath(folder));
  if (!key) return null;
  return new X509Certificate(cert).publicKey.equals(createPublicKey(key)) ? { cert, key } : null;
}

/**
 * Keeps a key in the folder and reports every certificate for it, including an existing one. Disk errors are logged and
 * retried. Returns a function that stops polling.
 */
export function watchCertificate(
  folder: string,
  log: Log,
  onCertificate: (certificate: ServerCertificate) => void,
): () => void {
  if (!process.permission) mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  let previous: Buffer | null = null;
  const check = async (): Promise<void> => {
    if (readIfExists(publicKeyPath(folder)) === null) generateServerKey(folder);
    const found = readChangedCertificate(folder, previous);
    if (!found) return;
    previous = found.cert;
    onCertificate(found);
  };
  return poll(POLL_MS, check, ({ message }) =>
    log.error({ error: message }, 'could not read the TLS certificate from the internal CA'),
  );
}
