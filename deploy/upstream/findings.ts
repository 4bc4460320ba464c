/** The results of `npm run upstream`. */

/** `held`: deliberately pinned below the latest release. */
export type Status = 'current' | 'held' | 'outdated' | 'passed' | 'failed' | 'not checked';

export interface Result {
  readonly status: Status;
  readonly detail: string;
}

export interface Finding extends Result {
  readonly subject: string;
}

/** Any error makes the subject "not checked". */
export async function runCheck(subject: string, check: () => Promise<Result>): Promise<Finding> {
  try {
    return { subject, ...(await check()) };
  } catch (error) {
    return { subject, status: 'not checked', detail: (error as Error).message };
  }
}

const STATUS_COLUMN_CHARS = 12;
/** Further lines of a detail are indented a little more than the subject. */
const CONTINUATION = `\n${' '.repeat(STATUS_COLUMN_CHARS + 5)}`;

export function formatFinding({ subject, status, detail }: Finding): string {
  return `  ${status.padEnd(STATUS_COLUMN_CHARS)} ${subject}: ${detail.replaceAll('\n', CONTINUATION)}`;
}
