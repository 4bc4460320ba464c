/** A backup cannot be created, stored or read. The message tells the operator what to do and contains no secrets. */
export class BackupError extends Error {}

export const damagedBackupError = (detail: string): BackupError =>
  new BackupError(`The backup is truncated or damaged (${detail}). Fetch it again, or use an older one.`);
