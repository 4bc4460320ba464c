/** The limits of an e-discovery job, and how its input is identified. Shared by the server and the CLI. */

import { hash } from 'node:crypto';

/** Exchange's limit is 150 MB. */
export const MESSAGE_BYTES_MAX = 200 * 1024 * 1024;
/** Messages per job. The digests of this many fit in one request. */
export const MESSAGES_MAX = 250_000;
export const DIGEST_BYTES = 32;
/** One request carries at most this much, and at most this many messages. */
export const BATCH_BYTES_MAX = 8 * 1024 * 1024;
export const BATCH_MESSAGES_MAX = 200;

export const messageDigest = (message: Uint8Array): string => hash('sha256', message);

/** Identifies a set of messages, whatever their order and file names. */
export const inputDigest = (digests: ReadonlySet<string>): string =>
  hash(
    'sha256',
    [...digests]
      .sort()
      .map((digest) => `${digest}\n`)
      .join(''),
  );
