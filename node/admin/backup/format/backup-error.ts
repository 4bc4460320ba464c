/** A backup cannot be created, stored or read. The message tells the operator what to do and contains no secrets. */
export class BackupError extends Error {}

export const damagedBackup = (what: string): BackupError =>
  new BackupError(`The backup is truncated or damaged (${what}). Fetch it again, or use an older one.`);
