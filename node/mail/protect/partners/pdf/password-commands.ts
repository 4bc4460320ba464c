/** Applies the commands in a subject with which a sender resets or sets a PDF password. */

import type { PasswordProblem } from '#domain/partners/pdf/password-form.ts';
import { pdfPairDecider, pdfPairStream } from '#domain/partners/pdf/pdf-pair.ts';
import type { PdfPasswordRequest } from '#node/mail/pipeline/contracts/passwords.ts';
import { type PairId, setPassword } from '#node/partners/pdf-passwords/pair-passwords.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { catchUp } from '#node/storage/ledger/models-feed.ts';
import { createPairMeta, type PdfPasswordPorts } from './password-ports.ts';

const PASSWORD_PROBLEMS: readonly string[] = [
  'too-short',
  'too-long',
  'odd-character',
  'too-simple',
  'names-a-person',
] satisfies PasswordProblem[];

export const isPasswordProblem = (value: string): value is PasswordProblem =>
  PASSWORD_PROBLEMS.includes(value);

/** Applies the sender's subject commands. Returns the problem with a supplied password, if any. */
export async function applyCommands(
  ports: PdfPasswordPorts,
  pair: PairId,
  { commands, spoolId }: PdfPasswordRequest,
): Promise<PasswordProblem | null> {
  const { policy } = ports.models.pdf;
  const { version, passwords } = ports.models.pdf.getPair(pair.sender, pair.recipient);
  const isRetry = passwords.some((password) => password.spoolId === spoolId);
  if (commands.reset && version > 0 && !isRetry) {
    const meta = createPairMeta(ports, 'reset by the sender', pair, spoolId);
    const command = { type: 'VoidPdfPassword', by: 'sender', at: meta.atMs } as const;
    await execute(ports.ledger, pdfPairDecider, pdfPairStream(pair.sender, pair.recipient), command, meta);
    await catchUp(ports);
  }
  if (commands.password === null || !policy.senderMayState) return null;
  const meta = createPairMeta(ports, 'stated by the sender', pair, spoolId);
  const senderPassword = { password: commands.password, origin: 'stated', spoolId } as const;
  const result = await setPassword(ports, policy, pair, senderPassword, meta);
  await catchUp(ports);
  if (result.kind === 'done') return null;
  const { refusal } = result;
  if (isPasswordProblem(refusal)) return refusal;
  throw new Error(`the password in the subject was rejected: ${refusal}`);
}
