/**
 * Stores backups in S3-compatible storage, using path-style URLs. Each request is signed (Signature Version 4) with the
 * digest of its body. A backup larger than one part uses a multipart upload, with one part in memory at a time.
 *
 * Only the status and error code of the store's responses are ever reported. Redirects are not followed.
 */
import { createHash } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { setTimeout as wait } from 'node:timers/promises';
import { BackupError } from '#node/admin/backup/format/backup-error.ts';
import { allowedRanges, mayConnect, Refused } from '#node/platform/fetch/address-guard.ts';
import { ProxyError } from '#node/platform/fetch/forward-proxy.ts';
import { type HttpSettings, sendHttp } from '#node/platform/fetch/http-client.ts';
import { parseRetryAfter } from '#node/platform/fetch/retry-after.ts';
import { isUnknownCa } from '#node/platform/fetch/trust-options.ts';
import { type BackupStore, backupsAmong } from './backup-store.ts';

const IDLE_TIMEOUT_MS = 5 * 60_000; // A store can take minutes to assemble the parts of an upload.

/**
 * Link-local ranges, and the instance metadata endpoints of Amazon, Google, Alibaba, Oracle and Microsoft, which serve
 * credentials.
 */
const FORBIDDEN_RANGES = allowedRanges([
  ...['169.254.0.0/16', 'fe80::/10'],
  ...['fd00:ec2::254', 'fd20:ce::254', '100.100.100.200', '192.0.0.192', '168.63.129.16'],
]);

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
  const [bare = ''] = address.split('%'); // Strip the zone identifier.
  return (
    mayConnect(bare, allowedRanges(allowPrivate)) &&
    !FORBIDDEN_RANGES?.check(bare, bare.includes(':') ? 'ipv6' : 'ipv4')
  );
}

/** Sends one request with the gateway's HTTP client. Redirects are not followed, because the signature covers one host and path. */
function sendToStore(
  { allowPrivate, trust, proxy, tlsCaFile }: S3Connection,
  request: SignedRequest,
): Promise<IncomingMessage> {
  return sendHttp(
    { ...request, trust, redirects: 'none', silenceMs: IDLE_TIMEOUT_MS },
    { proxy, tlsCaFile, may: (address) => isAllowedStoreAddress(address, allowPrivate) },
  );
}

const PART_BYTES = 16 * 1024 * 1024; // S3 allows 10,000 parts: 160 GB.
const REQUEST_MS = 10 * 60_000; // Enough for one part at 30 kB/s.
const ABORT_MS = 10_000; // Short, because it can delay process exit.
const RESPONSE_BYTES_MAX = 4 * 1024 * 1024; // A list of 1,000 objects is a tenth of this.
const PAGES_MAX = 1000;
const RETRIES = 3; // For 5xx and 429 responses.
const RETRY_MS = 100; // The first delay, which doubles on each retry.
const RETRY_AFTER_MS_MAX = 2 * 60_000; // A longer Retry-After fails the backup.
/** A bucket and prefix, limited to characters that need no escaping in a path, a query or XML. */
const PATH = /^\/([a-z0-9][a-z0-9._-]{1,62})((?:\/[\w.-]+)*)\/?$/;

const REMEDIES: Readonly<Record<string, string>> = {
  SignatureDoesNotMatch: 'Check the secret key and the region.',
  InvalidAccessKeyId: 'Check the access key ID.',
  AccessDenied: 'The key must be allowed to list, read, write and delete there.',
  NoSuchBucket: 'Create the bucket, or correct its name.',
  RequestTimeTooSkewed: 'Set the clock of this machine.',
};

export interface S3Access extends S3Connection {
  /** `https://host/bucket/prefix` */
  readonly url: string;
  readonly region: string;
  readonly accessKeyId: string;
  readonly secretKey: string;
}

export function s3Address(text: string): { bucketUrl: string; prefix: string } {
  const url = URL.parse(text);
  const [, bucket, prefix = ''] = PATH.exec(url?.pathname ?? '') ?? [];
  if (!url || !/^https?:$/.test(url.protocol) || url.username || url.password || url.search || !bucket) {
    throw new BackupError(
      'Write the address as https://host/bucket or https://host/bucket/folder, with letters, digits, dots and hyphens.',
    );
  }
  return { bucketUrl: `${url.origin}/${bucket}`, prefix: prefix === '' ? '' : `${prefix.slice(1)}/` };
}

interface S3Request {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  readonly name?: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly body?: Buffer<ArrayBuffer>;
  readonly signal?: AbortSignal;
}

type S3Client = (request: S3Request) => Promise<IncomingMessage>;

export function s3Store(access: S3Access, stop: AbortSignal): BackupStore {
  const { prefix } = s3Address(access.url);
  const send = s3Client(access, stop);
  return {
    put: (name, content) => upload(send, name, partsOf(content)),
    async *get(name) {
      // There is no overall timeout; the connection is closed after five idle minutes.
      const response = await send({ method: 'GET', name, signal: stop });
      try {
        yield* response;
      } catch (error) {
        throw unreachableError(error);
      }
    },
    async list() {
      const files: { name: string; sizeBytes: number }[] = [];
      let next = {};
      for (let page = 0; page < PAGES_MAX; page++) {
        const query = { 'list-type': '2', prefix: `${prefix}sealgate-`, ...next };
        const xml = await textOf(await send({ method: 'GET', query }));
        if (!xml.includes('<ListBucketResult')) throw notS3();
        for (const entry of xml.split('<Contents>').slice(1))
          files.push({
            name: tagIn(entry, 'Key').slice(prefix.length),
            sizeBytes: Number(tagIn(entry, 'Size')),
          });
        if (tagIn(xml, 'IsTruncated') !== 'true') return backupsAmong(files);
        next = { 'continuation-token': tagIn(xml, 'NextContinuationToken') };
      }
      throw notS3();
    },
    remove: async (name) => void (await textOf(await send({ method: 'DELETE', name }))),
  };
}

function s3Client(access: S3Access, stop: AbortSignal): S3Client {
  const { region, accessKeyId, secretKey: secretAccessKey } = access;
  const { bucketUrl, prefix } = s3Address(access.url);
  return async ({ method, name, query = {}, body, signal: requestSignal }) => {
    const { AwsV4Signer } = await import('aws4fetch');
    const search = Object.entries(query).map(([key, value]) => `${key}=${encodeURIComponent(value)}`);
    const address = new URL(name === undefined ? bucketUrl : `${bucketUrl}/${prefix}${name}`);
    address.search = search.join('&');
    const digest = createHash('sha256')
      .update(body ?? '')
      .digest('hex');
    const signal = requestSignal ?? AbortSignal.any([stop, AbortSignal.timeout(REQUEST_MS)]);
    for (let retry = 0; ; retry++) {
      const { url, headers } = await new AwsV4Signer({
        ...{ accessKeyId, secretAccessKey, region, service: 's3' },
        ...{ method, url: address.href, headers: { 'x-amz-content-sha256': digest } },
      }).sign();
      const request = { url, method, headers: Object.fromEntries(headers), body, signal };
      const response = await sendToStore(access, request).catch((error) =>
        Promise.reject(unreachableError(error)),
      );
      const { statusCode: status = 0 } = response;
      if (status >= 200 && status < 300) return response;
      const xml = await textOf(response);
      const retryAfterMs = (parseRetryAfter(response.headers['retry-after'], Date.now()) ?? 0) - Date.now();
      if (retry === RETRIES || (status < 500 && status !== 429) || retryAfterMs > RETRY_AFTER_MS_MAX)
        throw rejectionError(status, xml);
      await wait(Math.max(retryAfterMs, RETRY_MS * 2 ** retry), null, { signal }).catch(() =>
        Promise.reject(rejectionError(status, xml)),
      );
    }
  };
}

async function upload(
  send: S3Client,
  name: string,
  parts: AsyncGenerator<Buffer<ArrayBuffer>, undefined>,
): Promise<void> {
  let { value: body = Buffer.alloc(0) } = await parts.next();
  if (body.length < PART_BYTES) return void (await textOf(await send({ method: 'PUT', name, body })));
  const created = await textOf(await send({ method: 'POST', name, query: { uploads: '' } }));
  const uploadId = tagIn(created, 'UploadId');
  if (uploadId === '') throw notS3();
  try {
    const listed: string[] = [];
    while (body.length > 0) {
      const partNumber = String(listed.length + 1);
      const response = await send({ method: 'PUT', name, query: { partNumber, uploadId }, body });
      await textOf(response);
      listed.push(`<Part><PartNumber>${partNumber}</PartNumber><ETag>${response.headers.etag}</ETag></Part>`);
      body = (await parts.next()).value ?? Buffer.alloc(0);
    }
    const all = Buffer.from(`<CompleteMultipartUpload>${listed.join('')}</CompleteMultipartUpload>`);
    // The store sends status 200 before it knows whether this request will succeed.
    const xml = await textOf(await send({ method: 'POST', name, query: { uploadId }, body: all }));
    if (!xml.includes('<CompleteMultipartUploadResult')) throw rejectionError(200, xml);
  } catch (error) {
    const signal = AbortSignal.timeout(ABORT_MS);
    await send({ method: 'DELETE', name, query: { uploadId }, signal }).catch(() => {}); // Report the original error.
    throw error;
  }
}

/** Yields full parts, then a final one only if `content` ends without error. Each buffer is valid until the next is requested. */
async function* partsOf(content: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer<ArrayBuffer>, undefined> {
  const part = Buffer.alloc(PART_BYTES);
  let filled = 0;
  for await (const chunk of content) {
    for (let at = 0; at < chunk.length; ) {
      const taken = chunk.subarray(at, at + PART_BYTES - filled);
      part.set(taken, filled);
      filled += taken.length;
      at += taken.length;
      if (filled < PART_BYTES) continue;
      yield part;
      filled = 0;
    }
  }
  yield part.subarray(0, filled);
}

async function textOf(response: IncomingMessage): Promise<string> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  try {
    for await (const chunk of response as AsyncIterable<Buffer>) {
      bytes += chunk.length;
      if (bytes > RESPONSE_BYTES_MAX) break;
      chunks.push(chunk);
    }
  } catch (error) {
    throw unreachableError(error);
  }
  if (bytes > RESPONSE_BYTES_MAX) throw notS3();
  return Buffer.concat(chunks).toString('utf8');
}

const tagIn = (xml: string, tag: string): string =>
  (new RegExp(`<${tag}>([^<]*)<`).exec(xml)?.[1] ?? '').replaceAll('&amp;', '&');

const notS3 = (): BackupError => new BackupError('The response is not from an S3 store. Check the address.');

function rejectionError(status: number, xml: string): BackupError {
  const code = /^\w{1,60}$/.exec(tagIn(xml, 'Code'))?.[0] ?? '';
  const remedy = Object.hasOwn(REMEDIES, code)
    ? REMEDIES[code]
    : 'Check the address, the region and the keys.';
  return new BackupError(`The S3 store refused (${`${status} ${code}`.trim()}). ${remedy}`);
}

function unreachableError(error: unknown): BackupError {
  if (error instanceof Refused) {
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
