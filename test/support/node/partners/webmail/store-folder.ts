/** A mailbox store in its own folder, with rows and messages to put into it. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { PasswordLock } from '#domain/partners/webmail/password-lock.ts';
import type { MailboxRecord } from '#node/partners/webmail/protocol/delivery.ts';
import { MailboxStore } from '#node/partners/webmail/store/mailbox-store.ts';

export const MAILBOX = 'a'.repeat(32);

const lock: PasswordLock = {
  v: 1,
  salt: 'A'.repeat(22),
  memoryKib: 65_536,
  passes: 3,
  lanes: 1,
  isMade: true,
  box: 'x'.repeat(40),
};

export const mailboxRecord = (mailbox = MAILBOX, change: Partial<MailboxRecord> = {}): MailboxRecord => ({
  v: 1,
  mailbox,
  publicKey: 'k'.repeat(43),
  series: 1,
  changes: 1,
  lock,
  isClosed: false,
  language: 'en',
  ...change,
});

export const chosenLock: PasswordLock = { ...lock, isMade: false, box: 'y'.repeat(40) };

export const mailNamed = (name: string, change: object = {}) => ({
  name,
  version: 1,
  atMs: 1000,
  expiresAtMs: null,
  ...change,
});

export async function* streamText(...pieces: readonly string[]): AsyncGenerator<Uint8Array> {
  for (const piece of pieces) yield Buffer.from(piece);
}

export interface StoreFolder {
  readonly folder: string;
  open(): Promise<MailboxStore>;
  remove(): void;
}

export function storeFolder(): StoreFolder {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-store-'));
  return {
    folder,
    open: () => MailboxStore.open(folder, 0),
    remove: () => rmSync(folder, { recursive: true, force: true }),
  };
}
