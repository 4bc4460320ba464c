/** Reads a file that was dragged into an Office document, which Windows wraps in a "Package" object. */
import { decodePlainText } from './plain-text.ts';
import { type ReaderContext, UnreadableError } from './reader-context.ts';

/** The layout: 2 bytes, the name and the path ended by zeros, 4 bytes, a temporary path and the content with their lengths. */
export async function readPackagedFile(data: Buffer, context: ReaderContext): Promise<void> {
  const nameEnd = data.indexOf(0, 2);
  const temporaryPathOffset = data.indexOf(0, nameEnd + 1) + 5;
  const start = temporaryPathOffset + 4 + data.readUInt32LE(temporaryPathOffset) + 4;
  const end = start + data.readUInt32LE(start - 4);
  if (end > data.length) throw new UnreadableError('damaged');
  context.writeAuxiliary(`\n${decodePlainText(data.subarray(2, nameEnd))}\n`);
  await context.readFile(data.subarray(start, end));
}
