/** A private key that opens with a password, as events and servers have it (node/formats/crypto/password-lock.ts). */
import { z } from 'zod';

export const passwordLockSchema = z.strictObject({
  v: z.literal(1),
  /** Argon2id (RFC 9106): its salt and costs. */
  salt: z.string().regex(/^[\w-]{22,86}$/),
  memoryKib: z.number().int().min(1024).max(1_048_576),
  passes: z.number().int().min(1).max(16),
  lanes: z.number().int().min(1).max(16),
  /** AES-256-GCM: nonce, ciphertext, tag. */
  box: z.string().regex(/^[\w-]{40,400}$/),
  /** The password was made by the gateway, and is typed without regard to case and separators. */
  isMade: z.boolean(),
});

export type PasswordLock = z.infer<typeof passwordLockSchema>;
