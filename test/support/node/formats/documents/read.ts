/** Reads a document and collects what the sink receives. */
import { readDocument } from '#node/formats/documents/read-document.ts';
import type { DocumentLimits } from '#node/formats/documents/reader-context.ts';

export async function read(content: Uint8Array | string, limits: Partial<DocumentLimits> = {}) {
  let text = '';
  const causes: string[] = [];
  const messageDepths: number[] = [];
  const type = await readDocument(
    typeof content === 'string' ? Buffer.from(content) : content,
    { unpackedBytes: 10_000_000, files: 100, characters: 1_000_000, depthMax: 3, ...limits },
    {
      text(chunk) {
        text += chunk;
      },
      reportUnreadable: (cause) => causes.push(cause),
      message: (_, depth) => void messageDepths.push(depth),
    },
  );
  return { type, text, causes, messageDepths };
}
