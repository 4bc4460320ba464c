/**
 * Password encryption of PDFs: AES-256 (revision 6), or AES-128 (revision 4) if the policy requires it.
 *
 * The owner password entry is random, because some readers open a file with an empty owner password for anyone. The
 * permissions (print, copy, read aloud, but no changes) are advisory; only the user password protects the file.
 */
import { saslPrep } from '#domain/partners/pdf/saslprep.ts';
import { createAes128Security } from './aes-128.ts';
import { createAes256Security } from './aes-256.ts';
import type { PasswordProblem, PdfAlgorithm, PdfSecurity } from './security-handler.ts';

export function createPdfSecurity(
  algorithm: PdfAlgorithm,
  password: string,
): PdfSecurity | { readonly refused: PasswordProblem } {
  const prepared = saslPrep(password);
  if ('refused' in prepared) return prepared;
  return algorithm === 'aes-256' ? createAes256Security(prepared.text) : createAes128Security(prepared.text);
}
