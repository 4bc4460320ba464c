/** An answer as a sealed file of a spool (AnswerUpload). */
import type { SealedHeader } from '#node/storage/spool/incoming-mail.ts';
import type { SpoolWriter } from '#node/storage/spool/spool-writer.ts';
import type { AnswerFile } from './message-upload.ts';

const HEADER_BYTES_MAX = 64 * 1024; // Of the sealed file: some addresses and facts.

export function spoolFile(
  spool: SpoolWriter,
  name: string,
  header: (sizeBytes: number, files: number) => SealedHeader,
): AnswerFile {
  const incoming = spool.incoming(name, HEADER_BYTES_MAX);
  return {
    get sizeBytes() {
      return incoming.sizeBytes;
    },
    push: (bytes) => incoming.push(bytes),
    commit: (files) => spool.commit(incoming, header(incoming.sizeBytes, files)),
    abort: () => incoming.abort(),
  };
}
