/**
 * A partner's login with the password of a pair: attempt recorded, password compared inside `keys`, success recorded.
 *
 * For the portal, on any gateway; the lock-out is of the pair, in the log. An unknown pair and a wrong password look
 * alike to the stranger. Errors: those of the log (`no-quorum`: nobody can log in now) and of `keys`.
 */
import { foldStream } from '#domain/kernel/decider.ts';
import { passwordsOfLetter } from '#domain/partners/pdf/letter-password.ts';
import { pdfAccessDecider, pdfAccessStream } from '#domain/partners/pdf/pdf-access.ts';
import { pdfPairStream } from '#domain/partners/pdf/pdf-pair.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { type CommandMeta, execute } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { type PairName, readPair } from './pair-passwords.ts';

export interface LoginPorts {
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
  readonly keys: Pick<KeysPort, 'checkPdfPassword'>;
}

export type LoginResult =
  /** `password`: version of the event that carries it; a session under another one has ended. */
  | { readonly kind: 'in'; readonly password: number }
  | { readonly kind: 'wrong' }
  | { readonly kind: 'locked'; readonly untilMs: number };

export async function logIn(
  ports: LoginPorts,
  pair: PairName,
  /** `writtenAt`: of the letter that is answered, whose own password counts besides the one in force. */
  { password, writtenAt }: { readonly password: string; readonly writtenAt: number },
  meta: CommandMeta,
  /** False: something is asked for besides; until then the attempt counts as one that failed. */
  completes = true,
): Promise<LoginResult> {
  const passwords = passwordsOfLetter(await readPair(ports.ledger, pair), writtenAt);
  if (passwords.length === 0) return { kind: 'wrong' };
  const access = pdfAccessStream(pair.sender, pair.recipient);
  const attempt = { type: 'AttemptPdfLogin', at: meta.atMs } as const;
  const attempted = await execute(ports.ledger, pdfAccessDecider, access, attempt, {
    ...meta,
    requestId: `${meta.requestId}|attempt`,
  });
  if (attempted.kind === 'refused') {
    const state = foldStream(pdfAccessDecider, await ports.ledger.readStream(access));
    return { kind: 'locked', untilMs: state.lockedUntil };
  }
  const stream = pdfPairStream(pair.sender, pair.recipient);
  let right: number | null = null;
  for (const { version } of passwords) {
    if (await ports.keys.checkPdfPassword({ stream, version, password })) right ??= version;
  }
  if (right === null) return { kind: 'wrong' };
  if (!completes) return { kind: 'in', password: right };
  await execute(
    ports.ledger,
    pdfAccessDecider,
    access,
    { type: 'CompletePdfLogin', at: meta.atMs },
    { ...meta, requestId: `${meta.requestId}|success` },
  );
  return { kind: 'in', password: right };
}
