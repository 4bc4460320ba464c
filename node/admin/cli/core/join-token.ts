/** The token for joining a cluster. As an argument it is visible in the process list, so it can also come from a file or a prompt. */

import { readFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { arg, option, optionalArg, UsageError, type Values } from './command.ts';
import { promptSecret } from './prompt.ts';

export const joinParameters = {
  args: { address: arg('HOST:PORT'), token: optionalArg('TOKEN') },
  options: { tokenFile: option('FILE', 'Read the token from a file (default: prompt, or standard input)') },
};

export async function readJoinToken({
  token,
  tokenFile,
}: Values<typeof joinParameters.options> & { token: string | undefined }): Promise<string> {
  const readInput = () => (process.stdin.isTTY ? promptSecret('Token') : text(process.stdin));
  const readTokenFile = (path: string) => (path === '-' ? undefined : readFileSync(path, 'utf8'));
  const providedToken = tokenFile === undefined ? token : readTokenFile(tokenFile);
  const result = (providedToken ?? (await readInput())).trim();
  if (result === '') throw new UsageError('a token is required');
  return result;
}

export const joinCommandLine = (
  role: string,
  { address, token }: { address: string; token: string },
): string => `sealgate ${role === 'witness' ? 'witness' : 'cluster'} join ${address} ${token}`;
