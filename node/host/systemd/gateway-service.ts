/** Lets a command that runs as root stop and start `sealgate.service`. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { readLockHolder } from '#node/host/supervisor/process-lock.ts';
import type { Layout } from '#node/platform/config/layout.ts';

const UNIT = 'sealgate';

const systemctl = async (...args: string[]): Promise<string> =>
  (await promisify(execFile)('systemctl', [...args, UNIT])).stdout;

/** Whether that service is what runs the gateway of this data folder. */
export async function runsAsService({ root }: Layout): Promise<boolean> {
  if (process.getuid?.() !== 0) return false;
  const mainPid = await systemctl('show', '--property=MainPID', '--value').catch(() => '');
  return Number.parseInt(mainPid, 10) === readLockHolder(root, 'start')?.pid;
}

export const stopService = (): Promise<string> => systemctl('stop');

/** Does not wait for the gateway, which may need an operator before it is ready. */
export const startService = (): Promise<string> => systemctl('start', '--no-block');
