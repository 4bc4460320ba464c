/**
 * The CMS benchmark: the CMS kernel (10 KB, signed detached and encrypted for one recipient) against the core's own RSA
 * limit, and two threads against one.
 */

import { execFileSync } from 'node:child_process';
import { createPrivateKey, type KeyObject, sign } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';
import type { Content } from '#node/formats/crypto/cms/content.ts';
import { createEnvelope } from '#node/formats/crypto/cms/envelope.ts';
import { type SignRequest, signDetached } from '#node/formats/crypto/cms/sign.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { alternate, type BenchRow, inRounds, median, type Round, ratioRow } from './bench-row.ts';
import { ROUNDS } from './scale.ts';
import { callsPerSecond } from './stopwatch.ts';

const CONTENT = Buffer.from(
  'A line of an ordinary mail, with CRLF at its end and some text.\r\n'.repeat(156),
);
const ROUND_MS = 400;
/** Lets the JIT compiler finish, as it would on a gateway that runs for months. */
const WARM_UP_MS = 1500;
const TURN = 5;

interface Identity {
  readonly keyPem: string;
  readonly certificate: Uint8Array;
}

function identity(folder: string, bits: number): Identity {
  const key = join(folder, `${bits}.key`);
  const certificate = join(folder, `${bits}.der`);
  const args = `req -x509 -newkey rsa:${bits} -nodes -keyout ${key} -out ${certificate} -outform DER -days 3 -subj /CN=bench`;
  execFileSync('openssl', args.split(' '), { stdio: 'ignore' });
  return { keyPem: readFileSync(key, 'utf8'), certificate: readFileSync(certificate) };
}

function createKernel({ keyPem, certificate }: Identity): () => Promise<number> {
  const key = createPrivateKey(keyPem);
  const x509 = readCertificate(certificate);
  const request: SignRequest = {
    certificate: x509,
    scheme: { scheme: 'rsa-pkcs1', hash: 'sha256' },
    sign: async (_, tbs) => sign('sha256', tbs, key), // Runs in this thread, on one core.
    signingTimeMs: Date.now(),
    otherCertificates: [],
    encryptionCertificate: null,
  };
  const recipients = [
    { certificate: x509, transport: 'rsa-pkcs1', identifierType: 'issuer-and-serial' },
  ] as const;
  return async () => {
    const signature = await signDetached([CONTENT], request);
    const content: Content = {
      sizeBytes: CONTENT.length + signature.length,
      chunks: () => [CONTENT, signature],
    };
    let size = 0;
    for (const piece of createEnvelope(content, { recipients, algorithm: 'aes-256-cbc' }).chunks())
      size += piece.length;
    return size;
  };
}

/** CPU time of all threads of this process, which includes the JIT compiler and garbage collector but not other programs. */
function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

/** Measures both rates in alternating slices of a few milliseconds. Takes the median, because a load spike hits only one side. */
async function sideBySide(product: () => unknown, anchor: () => unknown): Promise<Round> {
  const turnMs = async (action: () => unknown): Promise<number> => {
    const start = cpuMs();
    for (let i = 0; i < TURN; i++) await action();
    return cpuMs() - start;
  };
  const products: number[] = [];
  const anchors: number[] = [];
  const end = performance.now() + 2 * ROUND_MS;
  while (performance.now() < end) {
    products.push(await turnMs(product));
    anchors.push(await turnMs(anchor));
  }
  return { product: (TURN * 1000) / median(products), anchor: (TURN * 1000) / median(anchors) };
}

async function againstLimit(who: Identity, bits: number): Promise<BenchRow> {
  const kernel = createKernel(who);
  const key: KeyObject = createPrivateKey(who.keyPem);
  const limit = () => sign('sha256', CONTENT.subarray(0, 300), key);
  await callsPerSecond(kernel, WARM_UP_MS);
  const rounds = await inRounds(ROUNDS, () => sideBySide(kernel, limit));
  const measure = `CMS sign + encrypt of 10 KB, RSA-${bits}, against one core's signing limit`;
  return ratioRow('P7', measure, 'messages/s', rounds);
}

/** The combined messages per second of `count` threads. */
async function threads(who: Identity, count: number): Promise<number> {
  const workers = Array.from(
    { length: count },
    () => new Worker(new URL(import.meta.url), { workerData: who }),
  );
  const collectResponses = (): Promise<number[]> =>
    Promise.all(workers.map((worker) => new Promise<number>((resolve) => worker.once('message', resolve))));
  try {
    await collectResponses(); // All threads are warmed up.
    const measured = collectResponses();
    for (const worker of workers) worker.postMessage('go');
    return (await measured).reduce((sum, rate) => sum + rate, 0);
  } finally {
    await Promise.all(workers.map((worker) => worker.terminate()));
  }
}

export async function bench(): Promise<BenchRow[]> {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-bench-'));
  try {
    const rsa2048 = identity(folder, 2048);
    const rsa3072 = identity(folder, 3072);
    const rows = [await againstLimit(rsa2048, 2048), await againstLimit(rsa3072, 3072)];
    const rounds = await alternate(ROUNDS, {
      product: () => threads(rsa2048, 2),
      anchor: () => threads(rsa2048, 1),
    });
    return [
      ...rows,
      ratioRow('P8', 'CMS sign + encrypt of 10 KB, two threads against one', 'messages/s', rounds),
    ];
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

if (!isMainThread && parentPort !== null) {
  const port = parentPort;
  const kernel = createKernel(workerData as Identity);
  await callsPerSecond(kernel, ROUND_MS);
  port.once('message', async () => {
    port.postMessage(await callsPerSecond(kernel, ROUND_MS));
    port.close();
  });
  port.postMessage(0);
}
