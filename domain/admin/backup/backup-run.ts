/**
 * One backup of one gateway. It takes every private key out, so its beginning is recorded before the first octet leaves.
 *
 * Stream `backup/<name of its file>`.
 */
import { accept, type Decider, type Decision, type Instant, refuse } from '#domain/kernel/decider.ts';

export const BACKUP_STREAMS = 'backup';
export const backupStream = (name: string): string => `${BACKUP_STREAMS}/${name}`;

interface Beginning {
  /** Its name in the settings. */
  readonly gateway: string;
  readonly keys: readonly string[];
  readonly place: string;
}

/** What a restore has found in a backup. */
export interface BackupProof {
  /** Of the log; every event up to it has its hash, its place and its signature. */
  readonly position: string;
  /** Files of waiting and held mails. */
  readonly mails: number;
  /** `used`: a private key has signed. `in-hsm`: none opens without the security module. `none`: there is none to try. */
  readonly key: 'used' | 'in-hsm' | 'none';
}

export type BackupEnd =
  /** Stored, fetched back and restored into a scratch folder. */
  | ({ readonly outcome: 'tested'; readonly sizeBytes: number } & BackupProof)
  | { readonly outcome: 'test-failed'; readonly sizeBytes: number; readonly problem: string }
  | { readonly outcome: 'failed'; readonly problem: string }
  /** The gateway stopped meanwhile. */
  | { readonly outcome: 'interrupted' };

type BackupCommand =
  | ({ readonly type: 'BeginBackup'; readonly at: Instant } & Beginning)
  | { readonly type: 'EndBackup'; readonly end: BackupEnd; readonly at: Instant }
  | { readonly type: 'NoteRestore'; readonly withMail: boolean; readonly at: Instant };

export type BackupEvent =
  | ({ readonly type: 'BackupBegun'; readonly at: Instant } & Beginning)
  | { readonly type: 'BackupEnded'; readonly end: BackupEnd; readonly at: Instant }
  /** A gateway was made of it: what was recorded between this backup and now may be lost. */
  | { readonly type: 'BackupRestored'; readonly withMail: boolean; readonly at: Instant };

export interface BackupRun extends Beginning {
  readonly begunAt: Instant;
  /** Null while it runs. A backup cannot hold its own end: the log of a gateway that was made of it says `restored`. */
  readonly end: BackupEnd | { readonly outcome: 'restored' } | null;
  readonly endedAt: Instant | null;
}

/** A restore has worked with it. */
export const hasPassed = (run: BackupRun | null): boolean =>
  run?.end?.outcome === 'tested' || run?.end?.outcome === 'restored';

type BackupRefusal = 'already-exists' | 'unknown';

export const backupDecider: Decider<BackupCommand, BackupEvent, BackupRun | null, BackupRefusal> = {
  zero: null,
  decide,
  evolve,
  schemas: { BackupBegun: 1, BackupEnded: 1, BackupRestored: 1 },
};

function decide(command: BackupCommand, run: BackupRun | null): Decision<BackupEvent, BackupRefusal> {
  const { at } = command;
  if (command.type === 'BeginBackup') {
    const { gateway, keys, place } = command;
    return run ? refuse('already-exists') : accept({ type: 'BackupBegun', gateway, keys, place, at });
  }
  if (!run) return refuse('unknown');
  if (command.type === 'NoteRestore')
    return accept({ type: 'BackupRestored', withMail: command.withMail, at });
  return run.end ? accept() : accept({ type: 'BackupEnded', end: command.end, at });
}

function evolve(run: BackupRun | null, event: BackupEvent): BackupRun | null {
  if (event.type === 'BackupBegun') {
    const { gateway, keys, place, at } = event;
    return { gateway, keys, place, begunAt: at, end: null, endedAt: null };
  }
  if (!run || run.end) return run;
  const end = event.type === 'BackupEnded' ? event.end : ({ outcome: 'restored' } as const);
  return { ...run, end, endedAt: event.at };
}
