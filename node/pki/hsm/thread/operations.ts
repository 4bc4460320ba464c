/** What a thread can be asked to do with its session. */
import type { HsmStatus } from '#node/pki/hsm/port.ts';
import { deriveSharedSecret, unwrapRsa } from './decrypt.ts';
import { guard, ignoredGuard } from './guard.ts';
import { findKey, generate, remove } from './key-pairs.ts';
import { lacksOf } from './mechanisms.ts';
import {
  isTrusted,
  makeSealingKey,
  open,
  removeSealingKey,
  seal,
  sealingKeys,
  takeSealingKey,
  trustedKeys,
  wrappingKey,
  wrapSealingKey,
} from './sealing-keys.ts';
import { sign } from './sign.ts';
import type { TokenSession } from './token-session.ts';

export type TokenAndLacks = Pick<HsmStatus, 'token' | 'lacks'>;

/** Needs no PIN. */
function look(session: TokenSession): TokenAndLacks {
  const { flags: _, ...token } = session.token;
  return { token, lacks: lacksOf(session) };
}

export const OPERATIONS = {
  look,
  wrappingKey,
  isTrusted,
  trustedKeys,
  makeSealingKey,
  sealingKeys,
  seal,
  open,
  wrapSealingKey,
  takeSealingKey,
  removeSealingKey,
  guard,
  ignoredGuard,
  generate,
  findKey,
  sign,
  unwrapRsa,
  deriveSharedSecret,
  remove,
};

export type OperationName = keyof typeof OPERATIONS;
