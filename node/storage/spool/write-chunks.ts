/** Writes the output of a `Sealer` without copying it, and frees it at once, so that the next chunks reuse its memory. */

import { writevSync } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { totalByteLength } from '#domain/formats/mime/text.ts';
import { freeBuffer } from '#node/platform/runtime/free-buffer.ts';

/** `sealed` is unusable afterwards. */
export function writeChunksSync(fd: number, sealed: readonly Uint8Array[]): void {
  for (let rest = sealed; rest.length > 0;) rest = remainingPieces(rest, writevSync(fd, rest));
  sealed.forEach(freeBuffer);
}

/** `sealed` is unusable afterwards. */
export async function writeChunks(
  file: FileHandle,
  sealed: readonly Uint8Array[],
  position: number,
): Promise<void> {
  for (let rest = sealed, offset = position; rest.length > 0;) {
    const { bytesWritten } = await file.writev(rest, offset);
    offset += bytesWritten;
    rest = remainingPieces(rest, bytesWritten);
  }
  sealed.forEach(freeBuffer);
}

/** A full disk can cut a write short before the next one fails. */
function remainingPieces(pieces: readonly Uint8Array[], writtenBytes: number): Buffer[] {
  return writtenBytes === totalByteLength(pieces) ? [] : [Buffer.concat(pieces).subarray(writtenBytes)];
}
