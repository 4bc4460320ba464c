/** This machine's hardware security module. Without one, keys are stored encrypted in the data folder. */
import { z } from 'zod';
import { filePath } from './setting-schemas.ts';

export const hsmSettings = z.strictObject({
  /** The vendor's PKCS#11 module, a shared library. */
  module: filePath,
  /** Label or serial number. */
  token: z.string().min(1).max(64),
  /** A systemd credential, or a file that only the gateway can read. If absent, the PIN must be entered after each start. */
  pin: z
    .strictObject({
      credential: z
        .string()
        .regex(/^[A-Za-z0-9._-]{1,255}$/, 'the name of a credential, not a path')
        .optional(),
      file: filePath.optional(),
    })
    .refine(({ credential, file }) => (credential === undefined) !== (file === undefined), {
      error: 'needs one of credential and file',
    })
    .optional(),
  /** The number of concurrent operations. Small tokens serialise them regardless. */
  sessions: z.number().int().min(1).max(64).default(8),
  /** After this long an operation fails, and its message is retried. */
  timeoutMs: z.number().int().min(100).max(120_000).default(10_000),
});
