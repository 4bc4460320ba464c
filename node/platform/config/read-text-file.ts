/**
 * Reads password and certificate files in whatever encoding they were saved, or fails with the file and line. For YAML
 * files, see `read-config-text.ts`.
 */
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { decodeText } from '#domain/kernel/text/decode-text.ts';

/** The message is for the operator. */
export class TextFileError extends Error {}

/** Where `cat` has joined files that lack a final line break. OpenSSL would ignore both blocks. */
const JOINED_BLOCKS = /(-----END [^-\n]+-----)[ \t\ufeff]*(?=-----BEGIN )/g;

/** PEM is ASCII, but the labels above each certificate may be in any encoding. */
export function readPemFile(path: string): string {
  const bytes = readFileSync(path);
  const decoded = decodeText(bytes);
  const text = decoded.kind === 'text' ? decoded.text : bytes.toString('latin1');
  return text.replace(JOINED_BLOCKS, '$1\n');
}

/** Returns PEM. Also accepts a single DER certificate, as Windows exports it. */
export function readCaFile(path: string): string {
  const text = readPemFile(path);
  if (text.includes('-----BEGIN ')) return text;
  try {
    return new X509Certificate(readFileSync(path)).toString();
  } catch {
    throw new TextFileError(`${path}: this file has no certificate, as PEM or DER`);
  }
}

/** Strips the final line break that editors add. Everything else, including spaces, is part of the password. */
export function readPasswordFile(path: string): string {
  const decoded = decodeText(readFileSync(path));
  if (decoded.kind === 'refused') throw new TextFileError(`${path}:${decoded.line}: ${decoded.reason}`);
  return decoded.text.replace(/(?:\r\n|[\r\n])$/, '');
}

/** Whether a password file has only line breaks, as a failed script or a damaged file system leaves it. */
export function isBlankPassword(content: Uint8Array): boolean {
  const decoded = decodeText(content);
  return decoded.kind === 'text' && /^[\r\n]*$/.test(decoded.text);
}
