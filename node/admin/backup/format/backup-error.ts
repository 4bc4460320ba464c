/** A backup cannot be made, stored or opened. The message is for the operator, says what to do, and holds no secret. */
export class BackupError extends Error {}

export const damagedBackup = (what: string): BackupError =>
  new BackupError(`The backup is cut off or damaged (${what}). Fetch it again, or take an older one.`);
