/** Edits lines of a file in place, while another process appends to it. */
import { type FileHandle, open } from 'node:fs/promises';

const READ_BYTES = 128 * 1024; // Searched in a few milliseconds.
const LINE_FEED = 0x0a;

/** Does nothing if the file does not exist. */
export async function withFileForEdit(
  path: string,
  edit: (file: FileHandle) => Promise<void>,
): Promise<void> {
  const file = await open(path, 'r+').catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error;
  });
  if (file) await edit(file).finally(() => file.close());
}

/**
 * `edit` returns null to keep a line, or a replacement that is no longer, which is padded with spaces. `offset` is the
 * end of the last complete line.
 */
export async function overwriteLines(
  file: FileHandle,
  start: number,
  end: number,
  edit: (line: string) => string | null,
): Promise<{ offset: number; isChanged: boolean }> {
  let isChanged = false;
  let offset = start;
  let rest = Buffer.alloc(0);
  while (offset + rest.length < end) {
    const length = Math.min(READ_BYTES, end - offset - rest.length);
    const { buffer, bytesRead } = await file.read(
      Buffer.allocUnsafe(length),
      0,
      length,
      offset + rest.length,
    );
    if (bytesRead === 0) break;
    rest = Buffer.concat([rest, buffer.subarray(0, bytesRead)]);
    const { changes, consumedBytes } = editBuffer(rest, edit);
    for (const { from, to } of changes) await file.write(rest, from, to - from, offset + from);
    isChanged ||= changes.length > 0;
    offset += consumedBytes;
    rest = rest.subarray(consumedBytes);
  }
  if (isChanged) await file.datasync();
  return { offset, isChanged };
}

/** Edits the complete lines of `bytes` in place. Returns the changed ranges, and the size of those lines. */
function editBuffer(bytes: Buffer, edit: (line: string) => string | null) {
  const changes: { from: number; to: number }[] = [];
  let lineStart = 0;
  for (
    let lineEnd = bytes.indexOf(LINE_FEED);
    lineEnd !== -1;
    lineEnd = bytes.indexOf(LINE_FEED, lineStart)
  ) {
    const edited = edit(bytes.toString('utf8', lineStart, lineEnd));
    if (edited !== null) {
      bytes.subarray(lineStart, lineEnd).fill(' ').write(edited);
      const previous = changes.at(-1);
      // Adjacent lines share a write.
      if (previous?.to === lineStart - 1) previous.to = lineEnd;
      else changes.push({ from: lineStart, to: lineEnd });
    }
    lineStart = lineEnd + 1;
  }
  return { changes, consumedBytes: lineStart };
}
