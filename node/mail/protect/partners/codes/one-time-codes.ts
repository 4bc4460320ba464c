/**
 * Issues and verifies one-time codes, with limits that hold across the cluster (domain/partners/one-time-code.ts).
 *
 * A `subject` is any text that names what a code proves, such as an address and a purpose. It has one valid code at a time.
 * All functions reject with the event log's errors, and then reveal nothing.
 */
import { createHmac, hash, randomBytes, timingSafeEqual } from 'node:crypto';
import {
  CODE_DIGITS,
  codeCooldownMs,
  type OneTimeCodeCommand,
  oneTimeCodeDecider,
  oneTimeCodeStream,
} from '#domain/partners/one-time-code.ts';
import { normalizePassword } from '#domain/partners/pdf/password-form.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import type { PdfKeysPort } from '#node/pki/keys/restricted-ports.ts';
import { execute, loadState, nodeMeta } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

export interface CodePorts extends Pick<MailContext, 'node' | 'nowMs'> {
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
  readonly pdfKeys: Pick<PdfKeysPort, 'signInSecret'>;
}

type IssuedCode =
  { readonly kind: 'issued'; readonly code: string } | { readonly kind: 'wait'; readonly waitMs: number };

/** `expired`: there is no valid code, because it is too old, was used, or was guessed at too often. */
type CodeResult = 'correct' | 'wrong' | 'expired';

/** The caller sends the code. */
export async function issueCode(ports: CodePorts, subject: string): Promise<IssuedCode> {
  const codes = await openCodeStream(ports, subject);
  const at = ports.nowMs();
  const result = await codes.run({ type: 'IssueCode', id: randomBytes(12).toString('hex'), at });
  if (result.kind === 'done') return { kind: 'issued', code: codes.deriveCode(result.state.id) };
  return { kind: 'wait', waitMs: Math.max(1, codeCooldownMs(await codes.load(), at)) };
}

/** A correct code is consumed. Spaces and hyphens are ignored. */
export async function verifyCode(ports: CodePorts, subject: string, entered: string): Promise<CodeResult> {
  const codes = await openCodeStream(ports, subject);
  const { id } = await codes.load();
  const isCorrect = matchesSecret(entered, codes.deriveCode(id));
  const { kind } = await codes.run({ type: 'TryCode', id, isCorrect, at: ports.nowMs() });
  if (kind === 'refused') return 'expired';
  return isCorrect ? 'correct' : 'wrong';
}

/** `subject` must change with the password. After too many wrong guesses, the correct password fails too. */
export async function verifyShortPassword(
  ports: CodePorts,
  subject: string,
  entered: string,
  password: string,
): Promise<boolean> {
  const codes = await openCodeStream(ports, subject);
  const isCorrect = matchesSecret(entered, password);
  const { kind } = await codes.run({ type: 'TryShortPassword', isCorrect, at: ports.nowMs() });
  return kind === 'done' && isCorrect;
}

const hashSecret = (secret: string): Buffer => hash('sha256', normalizePassword(secret, true), 'buffer');
export const matchesSecret = (entered: string, secret: string): boolean =>
  timingSafeEqual(hashSecret(entered), hashSecret(secret));

async function openCodeStream({ ledger, pdfKeys, node }: CodePorts, subject: string) {
  const secret = await pdfKeys.signInSecret({ purpose: 'codes' });
  const mac = (...parts: string[]): Buffer =>
    createHmac('sha256', secret)
      .update(JSON.stringify([subject, ...parts]))
      .digest();
  const stream = oneTimeCodeStream(mac('stream').toString('hex', 0, 16));
  return {
    deriveCode: (id: string): string =>
      String(mac('code', id).readBigUInt64BE() % 10n ** BigInt(CODE_DIGITS)).padStart(CODE_DIGITS, '0'),
    load: () => loadState(ledger, oneTimeCodeDecider, stream),
    run(command: OneTimeCodeCommand) {
      const meta = nodeMeta(node, randomBytes(16).toString('hex'), '', command.at);
      return execute(ledger, oneTimeCodeDecider, stream, command, meta);
    },
  };
}
