/** Sample messages and API shortcuts for the CMS tests. */

import type { WeakCipher } from '#domain/policy/rules/rule-set.ts';
import { type Content, toBuffer } from '#node/formats/crypto/cms/content.ts';
import {
  decryptEnvelopedData,
  type EnvelopeDecryptionReport,
} from '#node/formats/crypto/cms/open-envelope.ts';
import { readSigned, type SignedReport } from '#node/formats/crypto/cms/read-signed.ts';
import type { SignRequest } from '#node/formats/crypto/cms/sign.ts';
import type { SignatureScheme } from '#node/formats/crypto/key-operations/port.ts';
import type { CmsUser, CmsUsers } from './users.ts';

export const MAIL = Buffer.from(
  'Content-Type: text/plain; charset=utf-8\r\n\r\nGrüße, and a line of text.\r\nAnd another one.\r\n',
);

/** In chunks of odd sizes, as a stream delivers them. */
export function chunkedContent(bytes: Uint8Array, pieceBytes = 1000): Content {
  return {
    sizeBytes: bytes.length,
    *chunks() {
      for (let i = 0; i < bytes.length; i += pieceBytes) yield bytes.subarray(i, i + pieceBytes);
    },
  };
}

export function request(user: CmsUser, scheme: SignatureScheme): SignRequest {
  return {
    certificate: user.certificate,
    scheme,
    sign: user.sign,
    signingTimeMs: Date.now(),
    otherCertificates: [],
    encryptionCertificate: null,
  };
}

/** Reads a signed message, with its content, from chunks of any size. */
export function read(cms: Uint8Array, detached?: Uint8Array): SignedReport & { content: Buffer } {
  const pieces: Buffer[] = [];
  const report = readSigned({
    cms: chunkedContent(cms, 700).chunks(),
    ...(detached && { detached: chunkedContent(detached).chunks() }),
    onContent: (piece) => pieces.push(Buffer.from(piece)),
  });
  return { ...report, content: Buffer.concat(pieces) };
}

export async function open(
  users: CmsUsers,
  user: CmsUser,
  cms: Uint8Array,
  options: { weakCiphers?: readonly WeakCipher[]; pieceBytes?: number } = {},
): Promise<Omit<EnvelopeDecryptionReport, 'content'> & { content: Buffer }> {
  const report = await decryptEnvelopedData({
    cms: () => chunkedContent(cms, options.pieceBytes ?? 700).chunks(),
    keys: [user.decryption],
    port: users.port,
    weakCiphers: options.weakCiphers ?? [],
  });
  return { ...report, content: report.content ? toBuffer(report.content) : Buffer.alloc(0) };
}
