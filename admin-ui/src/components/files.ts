/** Downloads and reads files, converting from and to the base64 that the API uses. */
import type { api } from '#ui/api/client.ts';
import { TextError } from '#ui/api/error-text.ts';

type ExportedFile = Awaited<ReturnType<typeof api.certificates.export.query>>;

const FILE_BYTES_MAX = 10.5 * 1024 * 1024; // The most that the server accepts for any file. It reports lower limits itself.
const CHUNK_CHARS = 0x8000; // Stays below the limit on the number of function arguments.

export function saveFile({ fileName, mediaType, base64 }: ExportedFile): void {
  const bytes = Uint8Array.from(atob(base64), (char) => char.charCodeAt(0));
  saveBlob(fileName, new Blob([bytes], { type: mediaType }));
}

export function saveBlob(fileName: string, content: Blob): void {
  const url = URL.createObjectURL(content);
  const link = document.createElement('a');
  link.href = url;
  link.download = fileName;
  link.click();
  URL.revokeObjectURL(url);
}

/** Compresses with gzip first, which makes a table about twenty times smaller. */
export async function gzipAsBase64(file: File): Promise<string> {
  return fileAsBase64(await new Response(file.stream().pipeThrough(new CompressionStream('gzip'))).blob());
}

/** The server drops the connection on a much larger request, which would look like a network error. */
export function requireUploadable(...files: readonly Blob[]): void {
  if (files.reduce((sum, { size }) => sum + size, 0) > FILE_BYTES_MAX)
    throw new TextError('error.fileTooLarge', { cause: '10 MB' });
}

export async function fileAsText(file: Blob): Promise<string> {
  requireUploadable(file);
  return file.text();
}

export async function fileAsBase64(file: Blob): Promise<string> {
  requireUploadable(file);
  const bytes = new Uint8Array(await file.arrayBuffer());
  let text = '';
  for (let offset = 0; offset < bytes.length; offset += CHUNK_CHARS) {
    text += String.fromCharCode(...bytes.subarray(offset, offset + CHUNK_CHARS));
  }
  return btoa(text);
}
