/** This machine's hardware security module. Without one, keys are stored encrypted in the data folder. */
import { z } from 'zod';
import { filePath } from './setting-schemas.ts';

export const hsmSettings = z.strictObject({
  module: filePath,
  token: z.string().min(1).max(64),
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
  sessions: z.number().int().min(1).max(64).default(8),
  timeoutMs: z.number().int().min(100).max(120_000).default(10_000),
});
