/** What several settings are: ports, paths. */
import { z } from 'zod';

export const port = z.number().int().min(0).max(65535);

/** Path of a file or folder; `settings-files.ts` knows these schemas and makes relative paths absolute. */
export const filePath = z.string();
export const portalFilePath = z.string();
/** Path of a program, or its name in the search path. */
export const programPath = z.string().min(1);
