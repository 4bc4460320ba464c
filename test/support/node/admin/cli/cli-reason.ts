/** The reason that is recorded for a command which this process runs with `--reason`. */
import { userInfo } from 'node:os';

export const cliReason = (reason: string): string => `${reason} (system user ${userInfo().username})`.trim();
