/** Keeps a body until its signature, which precedes it, is made. The body is examined and hashed on its way into storage. */
import { isAscii } from 'node:buffer';
import { LongLineFinder } from '#domain/formats/mime/long-line.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';
import type { SealedScratch } from '#node/storage/spool/sealed-scratch.ts';
import { RelaxedBodyHash } from './body-hash.ts';
import type { MailParts } from './mail-parts.ts';

export interface StoredParts extends MailParts {
  readonly storedBody: Octets;
  /** The body has neither 8-bit bytes nor lines that a relay would break. */
  readonly isTransportSafe: boolean;
  /** RFC 6376 §3.4.4, in base64. Call it once. */
  hashBody(): string;
}

export function storeBody(parts: MailParts, scratch: SealedScratch): StoredParts {
  const hash = new RelaxedBodyHash();
  const longLines = new LongLineFinder();
  let isSevenBit = true;
  let hashedBytes = 0;
  for (const chunk of parts.body) {
    scratch.write(chunk);
    // An 8-bit body is usually encoded before it is signed, so the rest of it is hashed only on demand.
    isSevenBit &&= isAscii(chunk);
    if (!isSevenBit) continue;
    longLines.write(chunk);
    hash.update(chunk);
    hashedBytes += chunk.length;
  }
  const storedBody = scratch.octets();
  return {
    ...parts,
    body: storedBody.chunks(),
    storedBody,
    isTransportSafe: isSevenBit && !longLines.hasLongLine(),
    hashBody() {
      if (!isSevenBit) for (const chunk of storedBody.chunks(hashedBytes)) hash.update(chunk);
      return hash.digest();
    },
  };
}
