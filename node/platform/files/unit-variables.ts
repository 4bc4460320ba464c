import { WORLD_READABLE_MODE } from './modes.ts';
import { replaceFile } from './replace-file.ts';

/** Writes the variables and command for the next run of a systemd service, in the form of env(1), one argument per line. */
export function writeUnitVariables(path: string, args: readonly string[]): void {
  const broken = args.find((arg) => arg.includes('\n'));
  if (broken !== undefined) throw new Error(`a line break cannot be part of ${JSON.stringify(broken)}`);
  const text = args.map((arg) => `${arg}\n`).join('');
  replaceFile(path, text, WORLD_READABLE_MODE, { ignoreUmask: true }); // The service runs as another user.
}
