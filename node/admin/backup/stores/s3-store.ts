/**
 * Stores backups in S3-compatible storage, with the bucket in the path or, for Amazon, in the host name.
 *
 * A backup larger than one part uses a multipart upload, with one part in memory at a time.
 */
import { BackupError } from '#node/admin/backup/format/backup-error.ts';
import { type BackupStore, type StoredBackup, toStoredBackups } from './backup-store.ts';
import {
  createS3Client,
  type S3Client,
  type S3Connection,
  type S3Credentials,
  type S3Location,
} from './s3-client.ts';
import { notS3Error, readXmlTag, unreachableError } from './s3-errors.ts';

const PART_BYTES = 16 * 1024 * 1024; // S3 allows 10,000 parts: 160 GB.
const ABORT_TIMEOUT_MS = 10_000; // Short, because it can delay process exit.
const PAGES_MAX = 1000;
/** A bucket and prefix, limited to characters that need no escaping in a path, a query or XML. */
const PATH_PATTERN = /^\/([a-z0-9][a-z0-9._-]{1,62})((?:\/[\w.-]+)*)\/?$/;
/** Amazon's virtual-hosted style: `bucket.s3.eu-central-1.amazonaws.com`. VPC endpoints look alike, but name no bucket. */
const BUCKET_HOST = /^([a-z0-9.-]+)\.s3[.-](?:dualstack\.)?(?:[a-z]+-[a-z0-9-]+\.)?amazonaws\.com(?:\.cn)?$/;

export interface S3Access extends S3Connection, S3Credentials {
  /** `https://host/bucket/prefix` */
  readonly url: string;
}

export function parseS3Url(text: string): S3Location {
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

export function createS3Store(access: S3Access, stopSignal: AbortSignal): BackupStore {
  const location = parseS3Url(access.url);
  const send = createS3Client(access, location, stopSignal);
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
    list: () => listBackups(send, location.prefix),
    remove: async (name) => void (await send({ method: 'DELETE', name })),
  };
}

async function listBackups(send: S3Client, prefix: string): Promise<StoredBackup[]> {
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
    for (let offset = 0; offset < chunk.length;) {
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
