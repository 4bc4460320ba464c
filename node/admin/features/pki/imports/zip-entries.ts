/**
 * Iterates over the files in a ZIP, including a nested one. Nothing is written to disk, so entry names cannot cause
 * path traversal.
 *
 * To guard against ZIP bombs, the limits apply to the uncompressed size, per file and in total.
 */
import { type Entry, fromBufferPromise, getFileNameLowLevel } from 'yauzl';

const FILE_BYTES_MAX = 10 * 1024 * 1024; // The same limit as for a single imported file.
const ALL_BYTES_MAX = 256 * 1024 * 1024; // 50,000 PKCS#12 files.
const FILES_MAX = 50_000;
const DEPTH_MAX = 2; // Allows a ZIP that contains one ZIP per department.

export interface ZipFile {
  /** Includes folders; for display only. */
  readonly name: string;
  /** Null if it could not be read; `problem` says why. */
  readonly bytes: Buffer | null;
  readonly problem: string;
}

interface Budget {
  files: number;
  bytes: number;
}

export const isZip = (bytes: Uint8Array): boolean =>
  bytes[0] === 0x50 && bytes[1] === 0x4b && (bytes[2] === 3 || bytes[2] === 5);

/** Folders, and metadata files added by Windows and macOS. */
const IGNORED_ENTRY = /\/$|(?:^|\/)(?:__MACOSX\/|\._|\.DS_Store$|Thumbs\.db$|desktop\.ini$)/i;

export function filesInZip(zip: Uint8Array): AsyncGenerator<ZipFile> {
  return filesOf(zip, '', 1, { files: 0, bytes: 0 });
}

async function* filesOf(
  zip: Uint8Array,
  folder: string,
  depth: number,
  budget: Budget,
): AsyncGenerator<ZipFile> {
  const refused = (name: string, problem: string): ZipFile => ({ name, bytes: null, problem });
  try {
    const archive = await fromBufferPromise(Buffer.from(zip.buffer, zip.byteOffset, zip.length), {
      lazyEntries: true,
      decodeStrings: false,
    });
    for await (const entry of archive.eachEntry()) {
      const own = nameOf(entry);
      if (IGNORED_ENTRY.test(own)) continue;
      const name = folder + own;
      budget.files += 1;
      if (budget.files > FILES_MAX) {
        yield refused(name, `more than ${FILES_MAX} files: import them in several parts`);
        return;
      }
      if (entry.isEncrypted()) {
        yield refused(name, 'it is password-protected in the ZIP file: extract it first');
        continue;
      }
      const read = await archive.openReadStreamPromise(entry).then(
        (stream) => contentOf(stream, budget),
        (error: Error) => error.message,
      );
      if (typeof read === 'string') yield refused(name, read);
      else if (isZip(read) && depth < DEPTH_MAX) yield* filesOf(read, `${name}/`, depth + 1, budget);
      else yield { name, bytes: read, problem: '' };
      if (budget.bytes > ALL_BYTES_MAX) return;
    }
  } catch (error) {
    yield refused(folder === '' ? 'ZIP' : folder.slice(0, -1), `damaged: ${(error as Error).message}`);
  }
}

/** Returns the content, or an error text. */
async function contentOf(stream: AsyncIterable<Buffer>, budget: Budget): Promise<Buffer | string> {
  const chunks: Buffer[] = [];
  let length = 0;
  try {
    for await (const chunk of stream) {
      length += chunk.length;
      budget.bytes += chunk.length;
      if (length > FILE_BYTES_MAX) return 'larger than 10 MB, which is too large for a key file';
      if (budget.bytes > ALL_BYTES_MAX) return 'more than 256 MB unpacked: import it in several parts';
      chunks.push(chunk);
    }
    return Buffer.concat(chunks);
  } catch (error) {
    return `damaged: ${(error as Error).message}`;
  }
}

/** Programs that write UTF-8 names often omit the flag. Other names use the DOS code page, as the format specifies. */
function nameOf({ generalPurposeBitFlag, fileNameRaw, extraFields }: Entry): string {
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(fileNameRaw).replaceAll('\\', '/');
  } catch {
    return getFileNameLowLevel(generalPurposeBitFlag, fileNameRaw, extraFields, false);
  }
}
