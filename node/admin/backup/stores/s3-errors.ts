/** The errors of an S3 store, with their remedies. Only the status and error code of the store's responses are ever reported. */

import { BackupError } from '#node/admin/backup/format/backup-error.ts';
import { BlockedAddressError } from '#node/platform/fetch/address-guard.ts';
import { ProxyError } from '#node/platform/fetch/forward-proxy.ts';
import { isUnknownCa } from '#node/platform/fetch/trust-options.ts';

/** Error codes that Amazon asks clients to retry, whatever the status. */
export const RETRY_CODES = ['InternalError', 'SlowDown', 'ServiceUnavailable', 'RequestTimeout'];

const REMEDIES: Readonly<Record<string, string>> = {
  SignatureDoesNotMatch: 'Check the secret key and the region.',
  InvalidAccessKeyId: 'Check the access key ID.',
  AccessDenied: 'The key must be allowed to list, read, write and delete there.',
  NoSuchBucket: 'Create the bucket, or correct its name.',
  RequestTimeTooSkewed: 'Set the clock of this machine.',
  NoSuchKey:
    'The backup does not exist, or the bucket is in the host name. It belongs in the path: https://host/bucket/folder.',
};

export const readXmlTag = (xml: string, tag: string): string =>
  (new RegExp(`<${tag}>([^<]*)<`).exec(xml)?.[1] ?? '').replaceAll('&amp;', '&');

export const notS3Error = (): BackupError =>
  new BackupError('The response is not from an S3 store. Check the address.');

export function rejectionError(status: number, xml: string): BackupError {
  const code = /^\w{1,60}$/.exec(readXmlTag(xml, 'Code'))?.[0] ?? '';
  const isTemporary = status >= 500 || RETRY_CODES.includes(code);
  const defaultRemedy = isTemporary
    ? 'The store has a temporary problem. Try again later.'
    : 'Check the address, the region and the keys.';
  const remedy = Object.hasOwn(REMEDIES, code) ? REMEDIES[code] : defaultRemedy;
  return new BackupError(`The S3 store refused (${`${status} ${code}`.trim()}). ${remedy}`);
}

export function unreachableError(error: unknown): BackupError {
  if (error instanceof BlockedAddressError) {
    return new BackupError(
      `The S3 store was not contacted (${error.message}). A store in your own network must be listed in fetch.allowPrivate. Link-local and metadata addresses are never allowed.`,
    );
  }
  if (error instanceof ProxyError)
    return new BackupError(`The S3 store cannot be reached: ${error.message}.`);
  const { name, code = name } = error as NodeJS.ErrnoException;
  const remedy = isUnknownCa(code)
    ? 'If its certificate is from your own CA, specify that CA (--trust).'
    : 'Check its address, its certificate and the network.';
  return new BackupError(`The S3 store cannot be reached (${code}). ${remedy}`);
}
