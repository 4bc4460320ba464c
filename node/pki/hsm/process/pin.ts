/**
 * Reads the PIN, and ensures that a rejected PIN is never tried again automatically.
 *
 * Tokens lock after three wrong PINs, and this process restarts automatically, so rejections are stored on disk as
 * eight bits of a salted hash. That distinguishes PINs in 255 of 256 cases while revealing almost nothing. A PIN
 * entered by hand is always tried.
 */
import { randomBytes, scryptSync } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { readPasswordFile, TextFileError } from '#node/platform/config/read-text-file.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';

export type PinSource = { readonly credential?: string | undefined; readonly file?: string | undefined };

/** `pin` is null if none is configured or it cannot be read; `problem` says which. */
export type PinRead = { readonly pin: string } | { readonly pin: null; readonly problem: string };

/** systemd sets CREDENTIALS_DIRECTORY for units that have credentials (systemd.exec(5), LoadCredential=). */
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
    // Trying it would waste one of the few attempts.
    if (/[\r\n]/.test(pin))
      return { pin: null, problem: `${path} has several lines: it must contain only the PIN` };
    return { pin };
  } catch (error) {
    if (error instanceof TextFileError) return { pin: null, problem: error.message };
    return { pin: null, problem: `the PIN cannot be read: ${(error as NodeJS.ErrnoException).code} ${path}` };
  }
}

export interface RejectedPins {
  has(pin: string): boolean;
  /** The record is never mistaken for `currentPin`, so that a typing error cannot block the PIN in use. */
  add(pin: string, currentPin?: string | null): void;
  clear(): void;
}

/** More attempts than any token allows. */
const REJECTED_MAX = 20;

/** Stored in one file, with a line for each PIN rejected since the last successful login. */
export function createRejectedPinStore(path: string): RejectedPins {
  const saltedHash = (pin: string, salt: string): string =>
    `${salt} ${scryptSync(pin, Buffer.from(salt, 'hex'), 1).toString('hex')}`;
  const readLines = (): string[] => (readTextIfExists(path) ?? '').split('\n').filter((line) => line !== '');
  const isRecorded = (pin: string): boolean =>
    readLines().some((line) => saltedHash(pin, line.split(' ')[0]!) === line);
  function newRecord(pin: string, currentPin?: string | null): string {
    const salt = randomBytes(16).toString('hex');
    const record = saltedHash(pin, salt);
    const isAmbiguous = currentPin && currentPin !== pin && saltedHash(currentPin, salt) === record;
    return isAmbiguous ? newRecord(pin, currentPin) : record;
  }
  /** A cache, because the hash is slow and every message waiting for the token triggers a check. */
  const cache = new Set<string>();
  return {
    has(pin) {
      const isRejected = cache.has(pin) || isRecorded(pin);
      if (isRejected) cache.add(pin);
      return isRejected;
    },
    add(pin, currentPin) {
      cache.add(pin);
      if (isRecorded(pin)) return; // A second entry with a different salt would reveal more bits.
      const records = [...readLines(), newRecord(pin, currentPin)];
      writeDurable(path, records.slice(-REJECTED_MAX).join('\n'));
    },
    clear() {
      cache.clear();
      rmSync(path, { force: true });
    },
  };
}
