/**
 * The cryptography and encoding that each kind of protection cannot avoid, with the algorithms that the gateway uses.
 * The output has a format of its own, which only `decrypt` reads: a header, the ciphertext in base64, and a last line
 * with the signature.
 */
import {
  createCipheriv,
  createDecipheriv,
  createHash,
  createPublicKey,
  diffieHellman,
  generateKeyPairSync,
  type KeyPairKeyObjectResult,
  privateDecrypt,
  publicEncrypt,
  randomBytes,
  sign,
  verify,
} from 'node:crypto';

type Work = (pieces: Iterable<Buffer>) => Iterable<Buffer>;

interface Scheme {
  readonly cipher: string;
  /** Each is one pass over the content. */
  readonly hashes: readonly string[];
  readonly signer: KeyPairKeyObjectResult;
  newKey(): { key: Buffer; wrapped: Buffer };
  unwrap(wrapped: Buffer): Buffer;
}

const IV = Buffer.alloc(16); // Every key is used once.
const LINE_BYTES = 57;
const LINE_CHARACTERS = 76;
const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 });
const x25519 = generateKeyPairSync('x25519');

const SMIME: Scheme = {
  cipher: 'aes-256-cbc',
  hashes: ['sha256'],
  signer: rsa,
  newKey() {
    const key = randomBytes(32);
    return { key, wrapped: publicEncrypt(rsa.publicKey, key) };
  },
  unwrap: (wrapped) => privateDecrypt(rsa.privateKey, wrapped),
};

/** SEIPD version 1, whose modification detection code is SHA-1 (RFC 9580 §5.13.1). */
const OPENPGP: Scheme = {
  cipher: 'aes-256-cfb',
  hashes: ['sha256', 'sha1'],
  signer: generateKeyPairSync('ed25519'),
  newKey() {
    const { privateKey, publicKey } = generateKeyPairSync('x25519');
    const key = diffieHellman({ privateKey, publicKey: x25519.publicKey });
    return { key, wrapped: Buffer.from(publicKey.export({ format: 'jwk' }).x!, 'base64url') };
  },
  unwrap(wrapped) {
    const key = { kty: 'OKP', crv: 'X25519', x: wrapped.toString('base64url') };
    return diffieHellman({
      privateKey: x25519.privateKey,
      publicKey: createPublicKey({ key, format: 'jwk' }),
    });
  },
};

/** Cuts the pieces anew, so that each but the last ends where `endOf` says. */
function* recut(pieces: Iterable<Buffer>, endOf: (bytes: Buffer) => number): Generator<Buffer> {
  let rest: Buffer = Buffer.alloc(0);
  for (const piece of pieces) {
    const all = Buffer.concat([rest, piece]);
    rest = all.subarray(endOf(all));
    yield all.subarray(0, all.length - rest.length);
  }
  yield rest;
}

function* toBase64(pieces: Iterable<Buffer>): Generator<Buffer> {
  for (const piece of recut(pieces, ({ length }) => length - (length % LINE_BYTES))) {
    const text = piece.toString('base64');
    const out = Buffer.allocUnsafe(text.length + 2 * Math.ceil(text.length / LINE_CHARACTERS));
    let from = out.length - text.length;
    out.write(text, from, 'latin1');
    for (let to = 0; to < out.length; from += LINE_CHARACTERS) {
      const end = Math.min(from + LINE_CHARACTERS, out.length);
      out.copyWithin(to, from, end);
      to += end - from;
      out[to++] = 0x0d;
      out[to++] = 0x0a;
    }
    yield out;
  }
}

const wholeLines = (pieces: Iterable<Buffer>): Iterable<Buffer> =>
  recut(pieces, (bytes) => bytes.lastIndexOf(0x0a) + 1);

const fromBase64 = (lines: Buffer): Buffer => Buffer.from(lines.toString('latin1'), 'base64');

function* encryptPieces(algorithm: string, key: Buffer, pieces: Iterable<Buffer>): Generator<Buffer> {
  const cipher = createCipheriv(algorithm, key, IV);
  for (const piece of pieces) yield cipher.update(piece);
  yield cipher.final();
}

function digester({ hashes }: Scheme) {
  const running = hashes.map((name) => createHash(name));
  return {
    *pass(pieces: Iterable<Buffer>): Generator<Buffer> {
      for (const piece of pieces) {
        for (const hash of running) hash.update(piece);
        yield piece;
      }
    },
    digest: (): Buffer => Buffer.concat(running.map((hash) => hash.digest())),
  };
}

function* protect(scheme: Scheme, pieces: Iterable<Buffer>): Generator<Buffer> {
  const { key, wrapped } = scheme.newKey();
  const { pass, digest } = digester(scheme);
  yield Buffer.from(`Key: ${wrapped.toString('base64')}\r\n\r\n`);
  yield* toBase64(encryptPieces(scheme.cipher, key, pass(pieces)));
  yield Buffer.from(`=${sign(null, digest(), scheme.signer.privateKey).toString('base64')}\r\n`);
}

function* decrypt(scheme: Scheme, pieces: Iterable<Buffer>): Generator<Buffer> {
  let signature: Buffer = Buffer.alloc(0);
  function* decryptPieces(): Generator<Buffer> {
    let decipher: ReturnType<typeof createDecipheriv> | undefined;
    for (let lines of wholeLines(pieces)) {
      if (decipher === undefined) {
        const from = lines.indexOf('Key: ') + 5;
        const to = lines.indexOf('\r\n\r\n');
        decipher = createDecipheriv(scheme.cipher, scheme.unwrap(fromBase64(lines.subarray(from, to))), IV);
        lines = lines.subarray(to + 4);
      }
      const lastLine = lines.lastIndexOf(0x0a, -2) + 1;
      const isEnd = lines[lastLine] === 0x3d;
      if (isEnd) signature = fromBase64(lines.subarray(lastLine + 1));
      yield decipher.update(fromBase64(isEnd ? lines.subarray(0, lastLine) : lines));
    }
    yield decipher!.final();
  }
  const { pass, digest } = digester(scheme);
  yield* pass(decryptPieces());
  if (!verify(null, digest(), scheme.signer.publicKey, signature)) throw new Error('bad signature');
}

/** The least number of rounds of algorithm 2.B of ISO 32000-2, for a password of 25 digits. */
function passwordHash(): Buffer {
  let hash = randomBytes(32);
  for (let round = 0; round < 64; round++) {
    const cipher = createCipheriv('aes-128-cbc', hash.subarray(0, 16), hash.subarray(16, 32));
    const mixed = cipher.update(Buffer.alloc(64 * (25 + hash.length), hash));
    hash = createHash(['sha256', 'sha384', 'sha512'][mixed[0]! % 3]!)
      .update(mixed)
      .digest();
  }
  return hash.subarray(0, 32);
}

/** Decodes the attachment, and encrypts it with a key that the user's password protects. No page is drawn. */
function* pdf(pieces: Iterable<Buffer>): Generator<Buffer> {
  function* attachment(): Generator<Buffer> {
    let hasBegun = false;
    for (const lines of wholeLines(pieces)) {
      const from = hasBegun ? 0 : lines.indexOf('.bin"\r\n\r\n') + 9;
      hasBegun = true;
      // A boundary line would send the decoder down its slow path.
      const isEnd = lines.at(-3) === 0x2d;
      yield fromBase64(lines.subarray(from, isEnd ? lines.lastIndexOf('--part--') : lines.length));
    }
  }
  yield Buffer.from(`Key: ${passwordHash().toString('base64')}\r\n\r\n`);
  yield* toBase64(encryptPieces('aes-256-cbc', passwordHash(), attachment()));
}

/** By the name of a kind of mail (traffic-kinds.ts). */
export const FLOOR_WORK: Readonly<Record<string, Work>> = {
  'pass-out': (pieces) => pieces,
  'pass-in': (pieces) => pieces,
  'smime-out': (pieces) => protect(SMIME, pieces),
  'smime-in': (pieces) => decrypt(SMIME, pieces),
  'openpgp-out': (pieces) => protect(OPENPGP, pieces),
  'openpgp-in': (pieces) => decrypt(OPENPGP, pieces),
  'pdf-out': pdf,
};
