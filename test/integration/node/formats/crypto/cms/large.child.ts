/** Child process of large.test.ts: signs, encrypts, decrypts and verifies 50 MB as streams, and prints the memory growth. */
import { createHash, createPrivateKey } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Content } from '#node/formats/crypto/cms/content.ts';
import { createEnvelope } from '#node/formats/crypto/cms/envelope.ts';
import { decryptEnvelopedData } from '#node/formats/crypto/cms/open-envelope.ts';
import { readSigned } from '#node/formats/crypto/cms/read-signed.ts';
import { signDetached, signOpaque } from '#node/formats/crypto/cms/sign.ts';
import { unwrapRsa } from '#node/formats/crypto/rsa-unwrap.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { trackGarbage } from '#node/storage/spool/minor-gc.ts';
import { createSealedScratch } from '#node/storage/spool/sealed-scratch.ts';
import { createKeySigner } from '#test/support/node/formats/crypto/cms/users.ts';

const [keyFile, certificateFile, sizeText, cipher] = process.argv.slice(2) as [
  string,
  string,
  string,
  string,
];
const PIECE_BYTES = 64 * 1024;
const sizeBytes = Number(sizeText);
const key = createPrivateKey(readFileSync(keyFile));
const certificate = readCertificate(readFileSync(certificateFile));

/** Generated as it is read, so none of it is retained. */
const content: Content = {
  sizeBytes,
  *chunks() {
    const piece = Buffer.alloc(PIECE_BYTES, 'a line of text\r\n');
    for (let left = sizeBytes; left > 0; left -= PIECE_BYTES)
      yield piece.subarray(0, Math.min(left, PIECE_BYTES));
  },
};

let peakBytes = 0;
function sampleMemory(): void {
  peakBytes = Math.max(peakBytes, process.memoryUsage().rss);
}

function* watchMemory(pieces: Iterable<Uint8Array>): Generator<Uint8Array> {
  let count = 0;
  for (const piece of pieces) {
    if (count++ % 16 === 0) sampleMemory();
    trackGarbage(PIECE_BYTES); // As reading and writing sealed files does in the gateway.
    yield piece;
  }
}

const request = {
  certificate,
  scheme: { scheme: 'rsa-pkcs1', hash: 'sha256' },
  sign: createKeySigner(key),
  signingTimeMs: Date.now(),
  otherCertificates: [],
  encryptionCertificate: null,
} as const;
const recipients = [{ certificate, transport: 'rsa-pkcs1', identifierType: 'issuer-and-serial' }] as const;

async function run(): Promise<void> {
  const detached = await signDetached(watchMemory(content.chunks()), request);
  const detachedReport = readSigned({ cms: [detached], detached: watchMemory(content.chunks()) });
  const signed = await signOpaque(content, request);
  const enveloped = createEnvelope(signed, { recipients, algorithm: cipher as 'aes-256-cbc' });
  const hash = createHash('sha256');
  let decryptedBytes = 0;
  const decrypted = await decryptEnvelopedData({
    cms: () => watchMemory(enveloped.chunks()),
    keys: [{ keyId: 'key', certificate }],
    port: {
      unwrapRsa: async ({ transport, ciphertext, lengthBytes }) =>
        unwrapRsa(key, transport, ciphertext, lengthBytes),
      deriveSharedSecret: () => Promise.reject(new Error('must not be called')),
      decapsulate: () => Promise.reject(new Error('must not be called')),
    },
    newStore: () => createSealedScratch(dirname(keyFile)),
    weakCiphers: [],
  });
  for (const piece of watchMemory(decrypted.content?.chunks() ?? [])) {
    hash.update(piece);
    decryptedBytes += piece.length;
  }
  const expected = createHash('sha256');
  for (const piece of signed.chunks()) expected.update(piece);
  let contentBytes = 0;
  const opaqueReport = readSigned({
    cms: watchMemory(signed.chunks()),
    onContent: (piece) => {
      contentBytes += piece.length;
    },
  });
  const isIdentical = hash.digest('hex') === expected.digest('hex');
  console.log(
    JSON.stringify({
      isCorrect:
        detachedReport.problem === null &&
        opaqueReport.problem === null &&
        decrypted.outcome === 'opened' &&
        isIdentical,
      decryptedBytes,
      contentBytes,
      grownBytes: peakBytes - baselineBytes,
    }),
  );
}

sampleMemory();
const baselineBytes = peakBytes;
await run();
