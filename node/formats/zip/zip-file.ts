/** Builds a ZIP in memory. Meant for a few hundred kilobytes, not for messages. */
import { buffer } from 'node:stream/consumers';

const OWNER_ONLY_FILE_MODE = 0o100600;

export interface NamedFile {
  readonly name: string;
  readonly bytes: Uint8Array;
}

/** Names must be unique, relative paths. */
export async function createZip(files: readonly NamedFile[]): Promise<Buffer> {
  const { ZipFile } = await import('yazl');
  const zip = new ZipFile();
  for (const { name, bytes } of files)
    zip.addBuffer(Buffer.from(bytes), name, { mode: OWNER_ONLY_FILE_MODE });
  zip.end();
  return buffer(zip.outputStream);
}
