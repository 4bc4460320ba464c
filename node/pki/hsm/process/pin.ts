/**
 * The PIN: where it comes from, and that none is tried twice which the token has refused.
 *
 * Tokens lock themselves after three wrong PINs, and a process is started again by itself. So a refusal is remembered on disk: by eight
 * bits of a salted hash. They tell the same PIN from another one, but for one in 256, and who finds them learns next to nothing;
 * a typed PIN is always tried.
 */
import { randomBytes, scryptSync } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { readPasswordFile, TextFileError } from '#node/platform/config/read-text-file.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';

export type PinSource = { readonly credential?: string | undefined; readonly file?: string | undefined };

/** Null: none is set, or it is not there; `problem` says which. */
export type PinRead = { readonly pin: string } | { readonly pin: null; readonly problem: string };

/** systemd names the folder to those units that have credentials (systemd.exec(5), LoadCredential=). */
export function readPin(source: PinSource | undefined): PinRead {
  if (!source) return { pin: null, problem: 'no PIN is set: enter it with `sealgate hsm unlock`' };
  const folder = process.env.CREDENTIALS_DIRECTORY;
  if (source.credential !== undefined && !folder)
    return {
      pin: null,
      problem: `systemd provided no credentials, so ${source.credential} is not available`,
    };
  const path = source.file ?? join(folder!, source.credential!);
  try {
    const pin = readPasswordFile(path).replace(/[\r\n]+$/, '');
    if (pin === '') return { pin: null, problem: `${path} is empty` };
    // Not tried: it would cost one of the few attempts.
    if (/[\r\n]/.test(pin))
      return { pin: null, problem: `${path} has several lines: it must contain only the PIN` };
    return { pin };
  } catch (error) {
    if (error instanceof TextFileError) return { pin: null, problem: error.message };
    return { pin: null, problem: `the PIN cannot be read: ${(error as NodeJS.ErrnoException).code} ${path}` };
  }
}

export interface RefusedPins {
  has(pin: string): boolean;
  add(pin: string): void;
  clear(): void;
}

/** More than a token takes before it locks itself. */
const REFUSED_MAX = 20;

/** One file, a line for each since the last PIN that was right. */
export function refusedPins(path: string): RefusedPins {
  const mark = (pin: string, salt: string): string =>
    `${salt} ${scryptSync(pin, Buffer.from(salt, 'hex'), 1).toString('hex')}`;
  const lines = (): string[] => (readTextIfExists(path) ?? '').split('\n').filter((line) => line !== '');
  const isMarked = (pin: string): boolean => lines().some((line) => mark(pin, line.split(' ')[0]!) === line);
  /** Each mail that waits for the token asks, and the hash is slow. */
  const known = new Set<string>();
  return {
    has(pin) {
      const isRefused = known.has(pin) || isMarked(pin);
      if (isRefused) known.add(pin);
      return isRefused;
    },
    add(pin) {
      known.add(pin);
      if (isMarked(pin)) return; // Another mark, with a salt of its own, would tell more of it.
      const all = [...lines(), mark(pin, randomBytes(16).toString('hex'))];
      writeDurable(path, all.slice(-REFUSED_MAX).join('\n'));
    },
    clear() {
      known.clear();
      rmSync(path, { force: true });
    },
  };
}
