/**
 * One backup of one gateway. A backup exports every private key, so its start is recorded before the first byte is
 * written.
 *
 * Stream `backup/<file name>`.
 */
import { accept, type Decider, type Instant, refuse, type Timed } from '#domain/kernel/decider.ts';

export const BACKUP_STREAMS = 'backup';
export const backupStream = (name: string): string => `${BACKUP_STREAMS}/${name}`;

interface BackupStart {
  /** The gateway's name in the settings. */
  readonly gateway: string;
  readonly keys: readonly string[];
  /** The path or URL of the backup target. */
  readonly place: string;
}

/** What the restore test found in a backup. */
export interface RestoreTestResult {
  /** The log position up to which every event's hash, order and signature were verified. */
  readonly position: string;
  /** The number of files of queued and quarantined messages. */
  readonly mails: number;
  /** `used`: a private key made a test signature. `in-hsm`: no key is usable without the HSM. `none`: there is no key to test. */
  readonly key: 'used' | 'in-hsm' | 'none';
}

export type BackupResult =
  /** Stored, fetched back and restored into a scratch folder. */
  | ({ readonly outcome: 'tested'; readonly sizeBytes: number } & RestoreTestResult)
  | { readonly outcome: 'test-failed'; readonly sizeBytes: number; readonly problem: string }
  | { readonly outcome: 'failed'; readonly problem: string }
  /** The gateway stopped during the backup. */
  | { readonly outcome: 'interrupted' };

type BackupCommand = Timed<
  | ({ type: 'BeginBackup' } & BackupStart)
  | { type: 'EndBackup'; end: BackupResult }
  | { type: 'RecordRestore'; withMail: boolean }
>;

export type BackupEvent = Timed<
  | ({ type: 'BackupBegun' } & BackupStart)
  | { type: 'BackupEnded'; end: BackupResult }
  /** A gateway was restored from this backup. Anything recorded since the backup may be lost. */
  | { type: 'BackupRestored'; withMail: boolean }
>;

export interface BackupRun extends BackupStart {
  readonly begunAt: Instant;
  /** Null while running. A backup cannot contain its own end event, so on a gateway restored from it the outcome is `restored`. */
  readonly end: BackupResult | { readonly outcome: 'restored' } | null;
  readonly endedAt: Instant | null;
}

/** Whether the backup has been restored successfully, in a test or for real. */
export const hasPassedRestoreTest = (run: BackupRun | null): boolean =>
  run?.end?.outcome === 'tested' || run?.end?.outcome === 'restored';

type BackupRefusal = 'already-exists' | 'unknown';

export const backupDecider: Decider<BackupCommand, BackupEvent, BackupRun | null, BackupRefusal> = {
  initialState: null,
  schemas: { BackupBegun: 1, BackupEnded: 1, BackupRestored: 1 },

  decide(command, run) {
    const { at } = command;
    if (command.type === 'BeginBackup') {
      const { gateway, keys, place } = command;
      return run ? refuse('already-exists') : accept({ type: 'BackupBegun', gateway, keys, place, at });
    }
    if (!run) return refuse('unknown');
    if (command.type === 'RecordRestore')
      return accept({ type: 'BackupRestored', withMail: command.withMail, at });
    return run.end ? accept() : accept({ type: 'BackupEnded', end: command.end, at });
  },

  evolve(run, event) {
    if (event.type === 'BackupBegun') {
      const { gateway, keys, place, at } = event;
      return { gateway, keys, place, begunAt: at, end: null, endedAt: null };
    }
    if (!run || run.end) return run;
    const end = event.type === 'BackupEnded' ? event.end : ({ outcome: 'restored' } as const);
    return { ...run, end, endedAt: event.at };
  },
};
