/**
 * The contract of backup stores, against a folder and a real S3 server.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { hash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { formatBackupName } from '#node/admin/backup/format/backup-name.ts';
import type { BackupStore } from '#node/admin/backup/stores/backup-store.ts';
import { createFolderStore } from '#node/admin/backup/stores/folder-store.ts';
import { isAllowedStoreAddress } from '#node/admin/backup/stores/s3-client.ts';
import { createS3Store, parseS3Url } from '#node/admin/backup/stores/s3-store.ts';
import { NO_S3_SERVER, type S3Server, s3Server } from '#test/support/node/admin/backup/s3-server.ts';

const MEGABYTE = 1024 * 1024;
const NEVER_ABORTED = new AbortController().signal;
const nameAt = (second: number): string => formatBackupName('gateway-1-5f3a09c2', second * 1000);

async function* inChunks(bytes: Buffer, fault?: Error): AsyncGenerator<Buffer> {
  for (let offset = 0; offset < bytes.length; offset += 70_000) yield bytes.subarray(offset, offset + 70_000);
  if (fault) throw fault;
}

function testStoreContract(getStore: () => { store: BackupStore; folder: string }): void {
  const large = randomBytes(17 * MEGABYTE); // Two parts.
  const listNames = async (): Promise<string[]> => (await getStore().store.list()).map(({ name }) => name);

  it('returns what was stored, small or large, and lists the newest first', async () => {
    const { store } = getStore();
    assert.deepEqual(await listNames(), []);
    for (const [second, bytes] of [randomBytes(1000), large].entries()) {
      await store.put(nameAt(second), inChunks(bytes));
      assert.ok(bytes.equals(await buffer(store.get(nameAt(second)))));
    }
    assert.deepEqual(
      (await store.list()).map(({ madeAtMs, sizeBytes }) => ({ madeAtMs, sizeBytes })),
      [
        { madeAtMs: 1000, sizeBytes: large.length },
        { madeAtMs: 0, sizeBytes: 1000 },
      ],
    );
  });

  it('leaves no file behind after an interrupted backup', async () => {
    const { store, folder } = getStore();
    for (const bytes of [randomBytes(1000), large])
      await assert.rejects(store.put(nameAt(2), inChunks(bytes, new Error('interrupted'))), /interrupted/);
    assert.deepEqual(readdirSync(folder).sort(), [nameAt(0), nameAt(1)]);
  });

  it('removes a backup, and does not list unrelated files', async () => {
    await getStore().store.put('sealgate-notes.txt', inChunks(Buffer.from('not a backup')));
    await getStore().store.remove(nameAt(0));
    assert.deepEqual(await listNames(), [nameAt(1)]);
  });
}

describe('a folder', () => {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-backups-'));
  after(() => rmSync(folder, { recursive: true }));
  testStoreContract(() => ({ store: createFolderStore(folder), folder }));

  it('is not created if it is missing, because it may be a mount point', async () => {
    const put = createFolderStore(join(folder, 'missing')).put(nameAt(3), inChunks(randomBytes(10)));
    await assert.rejects(put, /Create the folder, or mount it/);
  });
});

describe('an S3 store', { skip: NO_S3_SERVER }, () => {
  let server: S3Server;
  before(async () => {
    server = await s3Server();
  });
  after(() => server?.stop());
  testStoreContract(() => ({ store: createS3Store(server.access, NEVER_ABORTED), folder: server.folder }));

  it('rejects a wrong secret, and says what to check', async () => {
    const store = createS3Store({ ...server.access, secretKey: 'wrong' }, NEVER_ABORTED);
    await assert.rejects(store.list(), /403 SignatureDoesNotMatch\)\. Check the secret key/);
  });

  it('is trusted through its root or issuing CA only, and only under its own name', async () => {
    const list = (change: object) => createS3Store({ ...server.access, ...change }, NEVER_ABORTED).list();
    assert.equal((await list({ trust: readFileSync(server.tls.issuing, 'utf8') })).length, 1);
    await assert.rejects(list({ trust: undefined }), /specify that CA/);
    await assert.rejects(
      list({ url: server.access.url.replace('127.0.0.1', 'localhost') }),
      /ALTNAME_INVALID/,
    );
  });

  it('reports a missing bucket', async () => {
    const url = server.access.url.replace('bucket', 'other');
    await assert.rejects(createS3Store({ ...server.access, url }, NEVER_ABORTED).list(), /NoSuchBucket/);
  });
});

describe('the address of an S3 store', () => {
  it('must be public or in an allowed range, and never link-local or a metadata address', () => {
    const filterAllowed = (ranges: string[], addresses: string) =>
      addresses.split(' ').filter((address) => isAllowedStoreAddress(address, ranges));
    const usual = '52.216.1.1 10.1.2.3 192.168.1.1 fd12::1';
    assert.deepEqual(filterAllowed([], usual), ['52.216.1.1']);
    assert.deepEqual(filterAllowed(['10.0.0.0/8', 'fd12::/16'], usual), [
      '52.216.1.1',
      '10.1.2.3',
      'fd12::1',
    ]);
    const forbidden =
      '169.254.169.254 ::ffff:a9fe:a9fe fe80::1 fe80::1%eth0 fd00:ec2::254 100.100.100.200 168.63.129.16';
    assert.deepEqual(filterAllowed(['0.0.0.0/0', '::/0'], forbidden), []);
  });

  it('is contacted only if allowed, by IP address or name, and retried when busy', async (t) => {
    let requestCount = 0;
    const fakeS3 = createServer((_, response) =>
      response.writeHead(++requestCount === 1 ? 503 : 200).end('<ListBucketResult/>'),
    );
    await once(fakeS3.listen(0, '127.0.0.1'), 'listening');
    t.after(() => fakeS3.close());
    const list = (host: string, ...allowPrivate: string[]) => {
      const url = `http://${host}:${(fakeS3.address() as AddressInfo).port}/bucket`;
      return createS3Store(
        { url, region: 'r', accessKeyId: 'a', secretKey: 's', allowPrivate },
        NEVER_ABORTED,
      ).list();
    };
    for (const host of ['127.0.0.1', 'localhost']) await assert.rejects(list(host), /fetch\.allowPrivate/);
    assert.equal(requestCount, 0);
    assert.deepEqual(await list('localhost', '127.0.0.1/32'), []);
    assert.equal(requestCount, 2);
  });

  it('retries no sooner than Retry-After says, and fails at once if that is too far off', async (t) => {
    const requestTimesMs: number[] = [];
    let retryAfter = '';
    const fakeS3 = createServer((_, response) => {
      const status = requestTimesMs.push(Date.now()) === 1 ? 503 : 200;
      response.writeHead(status, { 'retry-after': retryAfter }).end('<ListBucketResult/>');
    });
    await once(fakeS3.listen(0, '127.0.0.1'), 'listening');
    t.after(() => fakeS3.close());
    const url = `http://127.0.0.1:${(fakeS3.address() as AddressInfo).port}/bucket`;
    const access = { url, region: 'r', accessKeyId: 'a', secretKey: 's', allowPrivate: ['127.0.0.1/32'] };
    retryAfter = '3600';
    await assert.rejects(createS3Store(access, NEVER_ABORTED).list(), /503/);
    assert.equal(requestTimesMs.splice(0).length, 1);
    retryAfter = '1';
    assert.deepEqual(await createS3Store(access, NEVER_ABORTED).list(), []);
    const [first = 0, second = 0] = requestTimesMs;
    assert.ok(second - first >= 900, 'a lower bound, which a slow machine cannot break');
  });

  it('may name the bucket in the host, as Amazon recommends', () => {
    const formatParsed = (text: string) => Object.values(parseS3Url(text)).join(' ');
    const amazon = 's3.eu-central-1.amazonaws.com';
    assert.equal(formatParsed(`https://mail.${amazon}/sealgate`), `https://mail.${amazon} sealgate/`);
    assert.equal(formatParsed('https://mail.s3.amazonaws.com'), 'https://mail.s3.amazonaws.com ');
    assert.equal(
      formatParsed(`https://mail.example.org.${amazon}/a/b`),
      `https://${amazon}/mail.example.org a/b/`,
    );
    assert.equal(formatParsed(`https://${amazon}/mail/sealgate`), `https://${amazon}/mail sealgate/`);
    const endpoint = 'https://bucket.vpce-1a2b.s3.us-east-1.vpce.amazonaws.com';
    assert.equal(formatParsed(`${endpoint}/mail`), `${endpoint}/mail `);
  });

  it('has a bucket, and neither a password nor a query', () => {
    const invalidUrls = [
      'https://s3.example',
      'https://a:b@s3.example/bucket',
      'https://s3.example/bucket?x',
      's3://bucket/one',
    ];
    for (const text of invalidUrls) assert.throws(() => parseS3Url(text), /Write the address as/, text);
  });
});

// A stand-in that answers as Amazon documents for Object Lock and for CompleteMultipartUpload.
it('an upload carries Content-MD5, and survives a broken connection and a failed completion', async (t) => {
  const steps: string[] = [];
  const fakeS3 = createServer(async (request, response) => {
    const body = await buffer(request);
    const { searchParams: query } = new URL(request.url ?? '', 'http://store');
    const step = query.has('uploads') ? 'create' : (query.get('partNumber') ?? 'complete');
    const isFirst = !steps.includes(step);
    steps.push(step);
    if (step === 'create') return void response.end('<UploadId>u</UploadId>');
    if (request.headers['content-md5'] !== hash('md5', body, 'base64'))
      return void response.writeHead(400).end('<Error><Code>InvalidRequest</Code></Error>');
    if (step === '2' && isFirst) return void request.socket.destroy();
    const completion = isFirst
      ? '<Error><Code>InternalError</Code></Error>'
      : '<CompleteMultipartUploadResult/>';
    response.end(step === 'complete' ? completion : '');
  });
  await once(fakeS3.listen(0, '127.0.0.1'), 'listening');
  t.after(() => fakeS3.close());
  const url = `http://127.0.0.1:${(fakeS3.address() as AddressInfo).port}/bucket`;
  const access = { url, region: 'r', accessKeyId: 'a', secretKey: 's', allowPrivate: ['127.0.0.1/32'] };
  await createS3Store(access, NEVER_ABORTED).put('backup', Readable.from([Buffer.alloc(17 * 1024 * 1024)]));
  assert.deepEqual(steps, ['create', '1', '2', '2', 'complete', 'complete']);
});
