/**
 * The first operator of a new gateway: `admin`, with a password made by the machine and shown once by the caller.
 */
import { randomUUID } from 'node:crypto';
import { operatorDecider, operatorStream } from '#domain/admin/operators/operator.ts';
import { SIGN_IN_STREAM, signInDecider } from '#domain/admin/operators/sign-in-settings.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { readsFormat } from '#node/storage/ledger/log/format-gate.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { hashPassword, readablePassword } from './password.ts';

const FIRST_OPERATOR = 'admin';
const SIGN_IN_FORMAT = 3; // Of the log: the first that has a policy for signing in.

/**
 * Adds `admin` when the log has no such operator; null when there is one already (another gateway may have
 * been quicker). Rejects with LogError codes and `disconnected`.
 * `mustChange`: the password is good for one sign-in that sets another; a try-out does without.
 */
export async function ensureFirstOperator(
  ledger: Pick<LedgerPort, 'append' | 'readStream'>,
  { mustChange }: { readonly mustChange: boolean },
): Promise<{ name: string; password: string } | null> {
  const stream = operatorStream(FIRST_OPERATOR);
  if ((await ledger.readStream(stream)).length > 0) return null;
  const password = readablePassword();
  const atMs = Date.now();
  const meta = () => ({ requestId: randomUUID(), actor: 'system', reason: 'first start', atMs });
  // Only a new gateway has no scripts yet that a question would stop.
  const policy = { secondFactor: false, confirmDangerous: true };
  if (readsFormat() >= SIGN_IN_FORMAT)
    await execute(ledger, signInDecider, SIGN_IN_STREAM, { type: 'SetPolicy', policy, at: atMs }, meta());
  const added = await execute(
    ledger,
    operatorDecider,
    stream,
    {
      type: 'AddOperator',
      operatorId: FIRST_OPERATOR,
      name: 'Administrator',
      passwordHash: await hashPassword(password),
      mustChange,
      roles: ['administrator'],
      at: atMs,
    },
    meta(),
  );
  if (added.kind === 'refused') return null; // Another gateway of the cluster was quicker.
  return { name: FIRST_OPERATOR, password };
}
