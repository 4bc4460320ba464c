/**
 * Stores backups in S3-compatible storage, with the bucket in the path or, for Amazon, in the host name.
 *
 * Each request is signed (Signature Version 4) with the digest of its body. A backup larger than one part uses a multipart
 * upload, with one part in memory at a time.
 *
 * Only the status and error code of the store's responses are ever reported. Redirects are not followed.
 */
import { hash } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { BackupError } from '#node/admin/backup/format/backup-error.ts';
import {
  BlockedAddressError,
  isAllowedAddress,
  parseAllowedRanges,
} from '#node/platform/fetch/address-guard.ts';
import { ProxyError } from '#node/platform/fetch/forward-proxy.ts';
import { type HttpSettings, sendHttp } from '#node/platform/fetch/http-client.ts';
import { parseRetryAfter } from '#node/platform/fetch/retry-after.ts';
import { isUnknownCa } from '#node/platform/fetch/trust-options.ts';
import { type BackupStore, toStoredBackups } from './backup-store.ts';

const IDLE_TIMEOUT_MS = 5 * MINUTE_MS; // A store can take minutes to assemble the parts of an upload.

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

const PART_BYTES = 16 * 1024 * 1024; // S3 allows 10,000 parts: 160 GB.
const REQUEST_TIMEOUT_MS = 10 * MINUTE_MS; // Enough for one part at 30 kB/s.
const ABORT_TIMEOUT_MS = 10_000; // Short, because it can delay process exit.
const RESPONSE_BYTES_MAX = 4 * 1024 * 1024; // A list of 1,000 objects is a tenth of this.
const PAGES_MAX = 1000;
const RETRIES = 3; // For 5xx and 429 responses, and for broken connections.
const UPLOAD_RETRIES = 8; // 25 s in all, since a failure wastes the parts that were already sent.
const RETRY_MS = 100; // The first delay, which doubles on each retry.
const RETRY_AFTER_MS_MAX = 2 * MINUTE_MS; // A longer Retry-After fails the backup.
/** A bucket and prefix, limited to characters that need no escaping in a path, a query or XML. */
const PATH_PATTERN = /^\/([a-z0-9][a-z0-9._-]{1,62})((?:\/[\w.-]+)*)\/?$/;
/** Amazon's virtual-hosted style: `bucket.s3.eu-central-1.amazonaws.com`. VPC endpoints look alike, but name no bucket. */
const BUCKET_HOST = /^([a-z0-9.-]+)\.s3[.-](?:dualstack\.)?(?:[a-z]+-[a-z0-9-]+\.)?amazonaws\.com(?:\.cn)?$/;
/** Network errors after which the same request may succeed. */
const TRANSIENT_ERROR_CODES = [
  'ECONNRESET',
  'EPIPE',
  'ETIMEDOUT',
  'EAI_AGAIN',
  'ENETUNREACH',
  'EHOSTUNREACH',
];
/** Error codes that Amazon asks clients to retry, whatever the status. */
const RETRY_CODES = ['InternalError', 'SlowDown', 'ServiceUnavailable', 'RequestTimeout'];

const REMEDIES: Readonly<Record<string, string>> = {
  SignatureDoesNotMatch: 'Check the secret key and the region.',
  InvalidAccessKeyId: 'Check the access key ID.',
  AccessDenied: 'The key must be allowed to list, read, write and delete there.',
  NoSuchBucket: 'Create the bucket, or correct its name.',
  RequestTimeTooSkewed: 'Set the clock of this machine.',
  NoSuchKey:
    'The backup does not exist, or the bucket is in the host name. It belongs in the path: https://host/bucket/folder.',
};

export interface S3Connection extends HttpSettings {
  /** Private ranges in which the store may be located, in the format of `fetch.allowPrivate`. */
  readonly allowPrivate: readonly string[];
  /** CA certificates in PEM to trust instead of the built-in ones. */
  readonly trust?: string | undefined;
}

export interface SignedRequest {
  readonly url: URL;
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer | undefined;
  readonly signal: AbortSignal;
}

export function isAllowedStoreAddress(address: string, allowPrivate: readonly string[]): boolean {
  const [plainAddress = ''] = address.split('%'); // Strip the zone identifier.
  return (
    isAllowedAddress(plainAddress, parseAllowedRanges(allowPrivate)) &&
    !FORBIDDEN_RANGES?.check(plainAddress, plainAddress.includes(':') ? 'ipv6' : 'ipv4')
  );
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

export interface S3Access extends S3Connection {
  /** `https://host/bucket/prefix` */
  readonly url: string;
  readonly region: string;
  readonly accessKeyId: string;
  readonly secretKey: string;
}

export function parseS3Url(text: string): { bucketUrl: string; prefix: string } {
  const url = URL.parse(text);
  const hostBucket = BUCKET_HOST.exec(url?.hostname ?? '')?.[1];
  const [, bucket, prefix = ''] =
    PATH_PATTERN.exec(`${hostBucket ? `/${hostBucket}` : ''}${url?.pathname}`) ?? [];
  if (!url || !/^https?:$/.test(url.protocol) || url.username || url.password || url.search || !bucket) {
    throw new BackupError(
      'Write the address as https://host/bucket or https://host/bucket/folder, with letters, digits, dots and hyphens.',
    );
  }
  // Amazon's certificate does not cover a host name with a dot in the bucket.
  const bucketUrl =
    hostBucket && !hostBucket.includes('.')
      ? url.origin
      : `${url.origin.replace(`//${hostBucket}.`, '//')}/${bucket}`;
  return { bucketUrl, prefix: prefix === '' ? '' : `${prefix.slice(1)}/` };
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

type S3Client = (request: S3Request) => Promise<S3Response>;

export function createS3Store(access: S3Access, stopSignal: AbortSignal): BackupStore {
  const { prefix } = parseS3Url(access.url);
  const send = createS3Client(access, stopSignal);
  return {
    put: (name, content) => upload(send, name, splitIntoParts(content)),
    async *get(name) {
      // There is no overall timeout; the connection is closed after five idle minutes.
      const { message } = await send({ method: 'GET', name, signal: stopSignal });
      try {
        yield* message;
      } catch (error) {
        throw unreachableError(error);
      }
    },
    async list() {
      const files: { name: string; sizeBytes: number }[] = [];
      let continuation = {};
      for (let page = 0; page < PAGES_MAX; page++) {
        const query = { 'list-type': '2', prefix: `${prefix}sealgate-`, ...continuation };
        const { xml } = await send({ method: 'GET', query });
        if (!xml.includes('<ListBucketResult')) throw notS3Error();
        for (const entry of xml.split('<Contents>').slice(1))
          files.push({
            name: readXmlTag(entry, 'Key').slice(prefix.length),
            sizeBytes: Number(readXmlTag(entry, 'Size')),
          });
        if (readXmlTag(xml, 'IsTruncated') !== 'true') return toStoredBackups(files);
        continuation = { 'continuation-token': readXmlTag(xml, 'NextContinuationToken') };
      }
      throw notS3Error();
    },
    remove: async (name) => void (await send({ method: 'DELETE', name })),
  };
}

function createS3Client(access: S3Access, stopSignal: AbortSignal): S3Client {
  const { region, accessKeyId, secretKey: secretAccessKey } = access;
  const { bucketUrl, prefix } = parseS3Url(access.url);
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
      return readResponse(await sendToStore(access, request), isDownload);
    }

    for (let retry = 0; ; retry++) {
      const result = await attempt().catch((error) => networkFailure(error, isMultipartUpload));
      if ('message' in result) return result;
      if (!result.isTransient || retry === (isMultipartUpload ? UPLOAD_RETRIES : RETRIES)) throw result.error;
      await sleep(Math.max(result.waitMs, RETRY_MS * 2 ** retry), null, { signal }).catch(() =>
        Promise.reject(result.error),
      );
    }
  };
}

async function readResponse(message: IncomingMessage, isDownload: boolean): Promise<S3Response | Failure> {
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

interface Failure {
  readonly error: BackupError;
  readonly isTransient: boolean;
  /** The minimum delay before a retry. */
  readonly waitMs: number;
}

/** `wasReachable`: a store that refuses connections in the middle of an upload is probably restarting. */
function networkFailure(error: NodeJS.ErrnoException, wasReachable: boolean): Failure {
  if (error instanceof BackupError) return { error, isTransient: false, waitMs: 0 };
  const isTransient =
    TRANSIENT_ERROR_CODES.includes(error.code ?? '') || (wasReachable && error.code === 'ECONNREFUSED');
  return { error: unreachableError(error), isTransient, waitMs: 0 };
}

async function upload(
  send: S3Client,
  name: string,
  parts: AsyncGenerator<Buffer<ArrayBuffer>, undefined>,
): Promise<void> {
  let { value: body = Buffer.alloc(0) } = await parts.next();
  if (body.length < PART_BYTES) return void (await send({ method: 'PUT', name, body }));
  const { xml: created } = await send({ method: 'POST', name, query: { uploads: '' } });
  const uploadId = readXmlTag(created, 'UploadId');
  if (uploadId === '') throw notS3Error();
  try {
    const partElements: string[] = [];
    while (body.length > 0) {
      const partNumber = String(partElements.length + 1);
      const { message } = await send({ method: 'PUT', name, query: { partNumber, uploadId }, body });
      partElements.push(
        `<Part><PartNumber>${partNumber}</PartNumber><ETag>${message.headers.etag}</ETag></Part>`,
      );
      body = (await parts.next()).value ?? Buffer.alloc(0);
    }
    const completionBody = Buffer.from(
      `<CompleteMultipartUpload>${partElements.join('')}</CompleteMultipartUpload>`,
    );
    const { xml } = await send({ method: 'POST', name, query: { uploadId }, body: completionBody });
    if (!xml.includes('<CompleteMultipartUploadResult')) throw notS3Error();
  } catch (error) {
    const signal = AbortSignal.timeout(ABORT_TIMEOUT_MS);
    await send({ method: 'DELETE', name, query: { uploadId }, signal }).catch(() => {}); // Report the original error.
    throw error;
  }
}

/** Yields full parts, then a final one only if `content` ends without error. Each buffer is valid until the next is requested. */
async function* splitIntoParts(
  content: AsyncIterable<Uint8Array>,
): AsyncGenerator<Buffer<ArrayBuffer>, undefined> {
  const part = Buffer.alloc(PART_BYTES);
  let filled = 0;
  for await (const chunk of content) {
    for (let offset = 0; offset < chunk.length; ) {
      const slice = chunk.subarray(offset, offset + PART_BYTES - filled);
      part.set(slice, filled);
      filled += slice.length;
      offset += slice.length;
      if (filled < PART_BYTES) continue;
      yield part;
      filled = 0;
    }
  }
  yield part.subarray(0, filled);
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

const readXmlTag = (xml: string, tag: string): string =>
  (new RegExp(`<${tag}>([^<]*)<`).exec(xml)?.[1] ?? '').replaceAll('&amp;', '&');

const notS3Error = (): BackupError =>
  new BackupError('The response is not from an S3 store. Check the address.');

function rejectionError(status: number, xml: string): BackupError {
  const code = /^\w{1,60}$/.exec(readXmlTag(xml, 'Code'))?.[0] ?? '';
  const isTemporary = status >= 500 || RETRY_CODES.includes(code);
  const defaultRemedy = isTemporary
    ? 'The store has a temporary problem. Try again later.'
    : 'Check the address, the region and the keys.';
  const remedy = Object.hasOwn(REMEDIES, code) ? REMEDIES[code] : defaultRemedy;
  return new BackupError(`The S3 store refused (${`${status} ${code}`.trim()}). ${remedy}`);
}

function unreachableError(error: unknown): BackupError {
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
