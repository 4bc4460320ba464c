/**
 * Iterates over the files in a ZIP, including nested and password-protected ones. Nothing is written to disk, so entry names cannot cause
 * path traversal.
 *
 * To guard against ZIP bombs, the limits apply to the uncompressed size, per file and in total.
 */

import { buffer } from 'node:stream/consumers';
import type { ZipFile as Archive, Entry } from 'yauzl';
import {
  canUnpack,
  entryName,
  IGNORED_ENTRY,
  openZip,
  unpackEntry,
} from '#node/formats/documents/zip-archive.ts';
import { type DecryptedEntry, decryptEntry, passwordEncodings } from './zip-cipher.ts';

const FILE_BYTES_MAX = 10 * 1024 * 1024; // The same limit as for a single imported file.
const TOTAL_BYTES_MAX = 256 * 1024 * 1024; // Enough for 50,000 PKCS#12 files.
const FILES_MAX = 50_000;
const DEPTH_MAX = 2; // Allows a ZIP that contains one ZIP per department.

const ARCHIVE_TOO_LARGE = `more than ${FILES_MAX} files or 256 MB unpacked: import them in several parts`;
const FILE_TOO_LARGE = 'larger than 10 MB, which is too large for a key file';
const STRONG_ENCRYPTION =
  "it uses PKWARE's strong encryption, which is not supported: extract it with PKZIP or 7-Zip, and import the folder";
const UNSUPPORTED_COMPRESSION =
  'its compression method is not supported: create the ZIP file again with Deflate';

export interface ZipFile {
  /** Includes folders; for display only. */
  readonly name: string;
  /** Null if it could not be read; `problem` says why. */
  readonly bytes: Buffer | null;
  readonly problem: string;
}

type Content = Omit<ZipFile, 'name'>;

const readable = (bytes: Buffer): Content => ({ bytes, problem: '' });
const unreadable = (problem: string): Content => ({ bytes: null, problem });

/** What has been unpacked so far, including nested archives. */
interface Usage {
  files: number;
  bytes: number;
}

/** Checks for "PK", followed by the marker of a local file header or of an empty archive. */
export const isZip = (bytes: Uint8Array): boolean =>
  bytes[0] === 0x50 && bytes[1] === 0x4b && (bytes[2] === 3 || bytes[2] === 5);

/** The passwords to try on an entry. `archive` is the name of the nested ZIP that contains it; otherwise empty. */
type PasswordLookup = (name: string, archive: string) => readonly string[];

/** Shared by an archive and those nested in it. */
interface Walk {
  readonly used: Usage;
  readonly findPasswords: PasswordLookup;
}

export function readZipFiles(
  zip: Uint8Array,
  findPasswords: PasswordLookup = () => [],
): AsyncGenerator<ZipFile> {
  return walkArchive(zip, '', 1, { used: { files: 0, bytes: 0 }, findPasswords });
}

const exceedsLimits = ({ files, bytes }: Usage): boolean => files > FILES_MAX || bytes > TOTAL_BYTES_MAX;

async function* walkArchive(
  zip: Uint8Array,
  folder: string,
  depth: number,
  walk: Walk,
): AsyncGenerator<ZipFile> {
  const { used, findPasswords } = walk;
  const archiveName = folder.slice(0, -1);
  try {
    const archive = await openZip(zip);
    for await (const entry of archive.eachEntry()) {
      const relativeName = entryName(entry);
      if (IGNORED_ENTRY.test(relativeName)) continue;
      const name = folder + relativeName;
      used.files += 1;
      const passwords = findPasswords(name, archiveName);
      // Unpacking stops at the declared size, so an entry gains nothing by understating it.
      const size = Math.max(entry.uncompressedSize, entry.compressedSize);
      const isTooLarge = size > FILE_BYTES_MAX;
      if (!isTooLarge) used.bytes += size;
      const content = isTooLarge ? unreadable(FILE_TOO_LARGE) : await readEntry(archive, entry, passwords);
      if (exceedsLimits(used)) {
        yield { name, ...unreadable(ARCHIVE_TOO_LARGE) };
        return;
      }
      if (content.bytes && isZip(content.bytes) && depth < DEPTH_MAX)
        yield* walkArchive(content.bytes, `${name}/`, depth + 1, walk);
      else yield { name, ...content };
      if (exceedsLimits(used)) return;
    }
  } catch (error) {
    yield { name: folder === '' ? 'ZIP' : archiveName, ...unreadable(describeArchiveError(error as Error)) };
  }
}

/** The errors of yauzl have no codes, so only the message tells them apart. */
const describeArchiveError = ({ message }: Error): string =>
  /^strong encryption/.test(message) ? STRONG_ENCRYPTION : `damaged: ${message}`;

async function readEntry(archive: Archive, entry: Entry, passwords: readonly string[]): Promise<Content> {
  const raw = await archive
    .openReadStreamPromise(entry, { decodeFileData: false })
    .then(buffer)
    .then(readable, (error: Error) => unreadable(`damaged: ${error.message}`));
  if (raw.bytes === null) return raw;
  if (!entry.isEncrypted()) {
    const content = await unpack({ ...entry, bytes: raw.bytes }, entry);
    return content ?? unreadable('damaged: its checksum does not match');
  }
  if (passwords.length === 0) return unreadable('the ZIP file is password-protected: enter its password');
  for (const password of passwords.flatMap(passwordEncodings)) {
    const decrypted = await decryptEntry(entry, raw.bytes, password);
    const content = decrypted && (await unpack(decrypted, entry));
    if (content !== null) return content;
  }
  return unreadable('the password of the ZIP file is incorrect, or the file is damaged');
}

/** Returns null if the size or checksum does not match, which may be due to a wrong password. */
async function unpack(packed: DecryptedEntry, entry: Entry): Promise<Content | null> {
  if (!canUnpack(packed)) return unreadable(UNSUPPORTED_COMPRESSION);
  const bytes = await unpackEntry(packed, entry);
  return bytes && readable(bytes);
}
