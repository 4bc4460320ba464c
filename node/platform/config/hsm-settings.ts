/** The hardware security module of this machine; absent = keys lie in the data folder, sealed. */
import { z } from 'zod';
import { filePath } from './setting-schemas.ts';

export const hsmSettings = z.strictObject({
  /** The vendor's PKCS#11 module, a shared library. */
  module: filePath,
  /** Label or serial number. */
  token: z.string().min(1).max(64),
  /** A systemd credential, or a file that only the gateway can read. Absent: typed after each start. */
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
  /** Operations at the same time. Small tokens do one after the other, whatever stands here. */
  sessions: z.number().int().min(1).max(64).default(8),
  /** After so long an operation counts as failed, and its mail is tried again. */
  timeoutMs: z.number().int().min(100).max(120_000).default(10_000),
});
