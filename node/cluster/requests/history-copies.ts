/** Reads the history of gateways that do not respond, or no longer exist, from the copies on other gateways. */
import type { Restore } from '#node/storage/history/own-history.ts';

export interface HistoryCopy {
  readonly origin: string;
  /** The node ids that the origin has had, the latest last. A removed gateway gets a new one when it joins again. */
  readonly nodes: readonly string[];
  /** The origin has been restored from a backup. Its new history begins with the backup's records, except the counts. */
  readonly endedBy: Restore | null;
  /** The gateway that has the copy; null for this one. */
  readonly holder: string | null;
  /** The origin's last change that the copy includes. */
  readonly untilMs: number;
  /** The copy was up to date when the origin stopped responding. */
  readonly isFinal: boolean;
}

/** The copies on all gateways that respond, the newest first. */
export type ListHistoryCopies = () => Promise<readonly HistoryCopy[]>;

/**
 * Reads one copy of each history that no gateway among `responding` has as its own, so that nothing is counted twice.
 * If `read` returns null, the next copy is tried.
 */
export async function readMissingHistories<Result>(
  copies: readonly HistoryCopy[],
  responding: readonly string[],
  read: (copy: HistoryCopy) => Promise<Result | null>,
): Promise<{ copy: HistoryCopy; result: Result }[]> {
  const missing = [...Map.groupBy(copies, ({ origin }) => origin).values()].filter(
    (candidates) =>
      !candidates.some(({ nodes, endedBy }) => !endedBy && nodes.some((node) => responding.includes(node))),
  );
  const results = await Promise.all(
    missing.map(async (candidates) => {
      for (const copy of candidates) {
        const result = await read(copy);
        if (result !== null) return [{ copy, result }];
      }
      return [];
    }),
  );
  return results.flat();
}
