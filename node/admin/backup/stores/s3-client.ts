/**
 * Sends requests to an S3 store, and retries them after temporary failures. Each is signed (Signature Version 4) with the digest
 * of its body.
 */

import { hash } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { BackupError } from '#node/admin/backup/format/backup-error.ts';
import { isAllowedAddress, parseAllowedRanges } from '#node/platform/fetch/address-guard.ts';
import { type HttpSettings, sendHttp } from '#node/platform/fetch/http-client.ts';
import { parseRetryAfter } from '#node/platform/fetch/retry-after.ts';
import { notS3Error, RETRY_CODES, readXmlTag, rejectionError, unreachableError } from './s3-errors.ts';

const IDLE_TIMEOUT_MS = 5 * MINUTE_MS; // A store can take minutes to assemble the parts of an upload.
const REQUEST_TIMEOUT_MS = 10 * MINUTE_MS; // Enough for one part at 30 kB/s.
const RESPONSE_BYTES_MAX = 4 * 1024 * 1024; // A list of 1,000 objects is a tenth of this.
const RETRIES = 3; // For 5xx and 429 responses, and for broken connections.
const UPLOAD_RETRIES = 8; // 25 s in all, since a failure wastes the parts that were already sent.
const RETRY_MS = 100; // The first delay, which doubles on each retry.
const RETRY_AFTER_MS_MAX = 2 * MINUTE_MS; // A longer Retry-After fails the backup.

/** Network errors after which the same request may succeed. */
const TRANSIENT_ERROR_CODES = [
  'ECONNRESET',
  'EPIPE',
  'ETIMEDOUT',
  'EAI_AGAIN',
  'ENETUNREACH',
  'EHOSTUNREACH',
];

/**
 * Link-local ranges, and the instance metadata endpoints of Amazon, Google, Alibaba, Oracle and Microsoft, which serve
 * credentials.
 */
const FORBIDDEN_RANGES = parseAllowedRanges([
  '169.254.0.0/16',
  'fe80::/10',
  'fd00:ec2::254',
  'fd20:ce::254',
  '100.100.100.200',
  '192.0.0.192',
  '168.63.129.16',
]);

export interface S3Connection extends HttpSettings {
  /** Private ranges in which the store may be located, in the format of `fetch.allowPrivate`. */
  readonly allowPrivate: readonly string[];
  /** CA certificates in PEM to trust instead of the built-in ones. */
  readonly trust?: string | undefined;
}

export interface S3Credentials {
  readonly region: string;
  readonly accessKeyId: string;
  readonly secretKey: string;
}

export interface S3Location {
  readonly bucketUrl: string;
  /** Empty, or ends with a slash. */
  readonly prefix: string;
}

interface S3Request {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  readonly name?: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly body?: Buffer<ArrayBuffer>;
  readonly signal?: AbortSignal;
}

interface S3Response {
  readonly message: IncomingMessage;
  /** The body, except that of a download, which is streamed from `message`. */
  readonly xml: string;
}

interface Failure {
  readonly error: BackupError;
  readonly isTransient: boolean;
  /** The minimum delay before a retry. */
  readonly waitMs: number;
}

export type S3Client = (request: S3Request) => Promise<S3Response>;

export function createS3Client(
  access: S3Connection & S3Credentials,
  { bucketUrl, prefix }: S3Location,
  stopSignal: AbortSignal,
): S3Client {
  const { region, accessKeyId, secretKey: secretAccessKey } = access;
  return async ({ method, name, query = {}, body, signal: requestSignal }) => {
    const { AwsV4Signer } = await import('aws4fetch');
    const search = Object.entries(query).map(([key, value]) => `${key}=${encodeURIComponent(value)}`);
    const address = new URL(name === undefined ? bucketUrl : `${bucketUrl}/${prefix}${name}`);
    address.search = search.join('&');
    const digests = {
      'x-amz-content-sha256': hash('sha256', body ?? ''),
      ...(body && { 'content-md5': hash('md5', body, 'base64') }), // Required by buckets with Object Lock.
    };
    const signal = requestSignal ?? AbortSignal.any([stopSignal, AbortSignal.timeout(REQUEST_TIMEOUT_MS)]);
    const isDownload = method === 'GET' && name !== undefined;
    const isMultipartUpload = query.uploadId !== undefined && method !== 'DELETE';

    async function attempt(): Promise<S3Response | Failure> {
      const { url, headers } = await new AwsV4Signer({
        accessKeyId,
        secretAccessKey,
        region,
        service: 's3',
        method,
        url: address.href,
        headers: digests,
      }).sign();
      const request = { url, method, headers: Object.fromEntries(headers), body, signal };
      return readResponse(await sendToStore(access, request), { isDownload });
    }

    for (let retry = 0; ; retry++) {
      const result = await attempt().catch((error) =>
        networkFailure(error, { wasReachable: isMultipartUpload }),
      );
      if ('message' in result) return result;
      if (!result.isTransient || retry === (isMultipartUpload ? UPLOAD_RETRIES : RETRIES)) throw result.error;
      await sleep(Math.max(result.waitMs, RETRY_MS * 2 ** retry), null, { signal }).catch(() =>
        Promise.reject(result.error),
      );
    }
  };
}

interface SignedRequest {
  readonly url: URL;
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer | undefined;
  readonly signal: AbortSignal;
}

/** Sends one request with the gateway's HTTP client. Redirects are not followed, because the signature covers one host and path. */
function sendToStore(
  { allowPrivate, trust, proxy, tlsCaFile }: S3Connection,
  request: SignedRequest,
): Promise<IncomingMessage> {
  return sendHttp(
    { ...request, trust, redirects: 'none', idleTimeoutMs: IDLE_TIMEOUT_MS },
    { proxy, tlsCaFile, isAllowed: (address) => isAllowedStoreAddress(address, allowPrivate) },
  );
}

export function isAllowedStoreAddress(address: string, allowPrivate: readonly string[]): boolean {
  const [plainAddress = ''] = address.split('%'); // Strip the zone identifier.
  return (
    isAllowedAddress(plainAddress, parseAllowedRanges(allowPrivate)) &&
    !FORBIDDEN_RANGES?.check(plainAddress, plainAddress.includes(':') ? 'ipv6' : 'ipv4')
  );
}

async function readResponse(
  message: IncomingMessage,
  { isDownload }: { isDownload: boolean },
): Promise<S3Response | Failure> {
  const { statusCode: status = 0 } = message;
  const isOk = status >= 200 && status < 300;
  const xml = isOk && isDownload ? '' : await readResponseText(message);
  // The store sends status 200 before it knows whether it can complete an upload.
  if (isOk && !xml.includes('<Error>')) return { message, xml };
  const waitMs = (parseRetryAfter(message.headers['retry-after'], Date.now()) ?? 0) - Date.now();
  const isRetryable = status >= 500 || status === 429 || RETRY_CODES.includes(readXmlTag(xml, 'Code'));
  return {
    error: rejectionError(status, xml),
    isTransient: isRetryable && waitMs <= RETRY_AFTER_MS_MAX,
    waitMs,
  };
}

async function readResponseText(response: IncomingMessage): Promise<string> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > RESPONSE_BYTES_MAX) throw notS3Error();
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString('utf8');
}

/** `wasReachable`: a store that refuses connections in the middle of an upload is probably restarting. */
function networkFailure(error: NodeJS.ErrnoException, { wasReachable }: { wasReachable: boolean }): Failure {
  if (error instanceof BackupError) return { error, isTransient: false, waitMs: 0 };
  const isTransient =
    TRANSIENT_ERROR_CODES.includes(error.code ?? '') || (wasReachable && error.code === 'ECONNREFUSED');
  return { error: unreachableError(error), isTransient, waitMs: 0 };
}
