/** Schemas shared by several settings. */
import { z } from 'zod';

export const port = z.number().int().min(0).max(65535);
export const listenAddress = z.string().default('127.0.0.1');
export const positive = z.number().int().positive();
export const nonNegative = z.number().int().nonnegative();

/** A file or folder. `settings-files.ts` recognises these schemas by identity and makes relative paths absolute. */
export const filePath = z.string();
export const portalFilePath = z.string();
/** A program's path, or a name to look up in PATH. */
export const programPath = z.string().min(1);
