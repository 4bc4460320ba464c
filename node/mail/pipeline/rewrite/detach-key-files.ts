/**
 * Removes key files from a message to one of our users, if the rule set says so. A file is removed only if its entire
 * content is in the key store and no signature covers it. The status lists the removed files.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { fileLabel } from '#domain/formats/mime/attachment.ts';
import { detachFiles, findDetachableFiles } from '#domain/formats/mime/detach-files.ts';
import { concatChunks } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import type { MessageVersion } from '#domain/mail/stages.ts';
import { readKeyFile } from '#node/formats/crypto/key-file.ts';
import { importPublicKeys } from '#node/formats/crypto/openpgp/lazy-keys.ts';
import { bindsAddress, isCa } from '#node/formats/crypto/x509/mail-usage.ts';
import { parseContent, withContent } from '#node/mail/pipeline/content/content.ts';
import type { CallMain } from '#node/mail/pipeline/contracts/requests.ts';
import {
  isCertificateFile,
  parseCertificateFile,
} from '#node/mail/pipeline/decrypt/attached-certificates.ts';
import { findKeyUpdates, isOpenPgpKeyFile } from '#node/mail/pipeline/decrypt/attached-openpgp-keys.ts';

const FILES_MAX = 8; // The same limit as for importing them.
const PART_BYTES_MAX = 512 * 1024; // The encoded size. Larger files are never imported.

/** `from` is the From address. Returns the same version if nothing is removed. */
export async function detachKeyFiles(
  version: MessageVersion,
  from: string,
  callMain: CallMain,
): Promise<MessageVersion> {
  const files = new Set<MimeEntity>();
  const candidates = findDetachableFiles(version.entity)
    .filter((part) => isOpenPgpKeyFile(part) || isCertificateFile(part))
    .filter((part) => part.end - part.bodyStart <= PART_BYTES_MAX);
  for (const part of candidates.slice(0, FILES_MAX)) {
    const file = concatChunks(decodedBody(version.octets, part));
    const isStored = isOpenPgpKeyFile(part) ? areOpenPgpKeysStored : areCertificatesStored;
    if (containsOnlyKeys(file) && (await isStored(file, from, callMain))) files.add(part);
  }
  if (files.size === 0) return version;
  const { octets, removed } = detachFiles(version.octets, version.entity, files);
  return { ...withContent(version, parseContent(octets)), removedKeyFiles: removed.map(fileLabel) };
}

const PEM_BLOCKS = /-----BEGIN (CERTIFICATE|PKCS7|PGP PUBLIC KEY BLOCK)-----[\s\S]*?-----END \1-----/g;

/** Key parsers skip surrounding text, which would be lost with the file. */
function containsOnlyKeys(file: Uint8Array): boolean {
  const text = Buffer.from(file).toString('latin1');
  if (text.includes('-----BEGIN ')) return text.replace(PEM_BLOCKS, '').trim() === '';
  const sizes = readKeyFile(file).map((part) => ('octets' in part ? part.octets.length : 0));
  return sizes.reduce((sum, size) => sum + size, 0) === file.length;
}

/** Whether the file contains only the sender's certificates and CA certificates, all of them stored. */
async function areCertificatesStored(file: Uint8Array, from: string, callMain: CallMain): Promise<boolean> {
  const { certificates, hasOtherContent } = parseCertificateFile(file);
  const belongToSender = certificates.every(
    (certificate) => isCa(certificate) || bindsAddress(certificate, from),
  );
  if (hasOtherContent || certificates.length === 0 || !belongToSender) return false;
  return callMain('areKeysStored', { ids: certificates.map(({ sha256 }) => sha256) });
}

async function areOpenPgpKeysStored(file: Uint8Array, from: string, callMain: CallMain): Promise<boolean> {
  const atMs = Date.now();
  const { keys, refused } = await importPublicKeys(file, { atMs, selfSignaturesOnly: true });
  const belongToSender = keys.every(({ addresses }) =>
    addresses.some((address) => addressKey(address) === addressKey(from)),
  );
  if (refused.length > 0 || keys.length === 0 || !belongToSender) return false;
  if (!(await callMain('areKeysStored', { ids: keys.map(({ fingerprint }) => fingerprint) }))) return false;
  // Keep a file that contains more than the stored copy.
  const includedKeys = keys.map((key) => ({ ...key, origin: 'mail' as const }));
  return (await findKeyUpdates(includedKeys, from, { ports: { callMain }, atMs })).length === 0;
}
