/**
 * Passwords and certificates in files that an operator gives: read in the encoding that they have, or refused with file and
 * line. YAML files: `written-text.ts`.
 */
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { decodeText } from '#domain/kernel/text/decode-text.ts';

/** The message is for the operator. */
export class TextFileError extends Error {}

/** PEM is ASCII; the names that openssl and people write above each certificate may be in any encoding. */
export function readPemFile(path: string): string {
  const bytes = readFileSync(path);
  const read = decodeText(bytes);
  return read.kind === 'text' ? read.text : bytes.toString('latin1');
}

/** As PEM, also where the file has one certificate as DER, which is how Windows exports it. */
export function readAuthorityFile(path: string): string {
  const text = readPemFile(path);
  if (text.includes('-----BEGIN ')) return text;
  try {
    return new X509Certificate(readFileSync(path)).toString();
  } catch {
    throw new TextFileError(`${path}: this file has no certificate, as PEM or DER`);
  }
}

/** An editor ends the last line, which is no part of the password; everything else is, spaces too. */
export function readPasswordFile(path: string): string {
  const read = decodeText(readFileSync(path));
  if (read.kind === 'refused') throw new TextFileError(`${path}:${read.line}: ${read.reason}`);
  return read.text.replace(/(?:\r\n|[\r\n])$/, '');
}
