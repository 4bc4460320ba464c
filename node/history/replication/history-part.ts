/** What replication needs from each kind of record in a history. Requests and responses are a protocol between releases. */
import type { z } from 'zod';

/** One transfer of a part, from one gateway to this one. */
export interface Transfer {
  readonly origin: string;
  /** What the previous transfer from the same source has saved; empty for the first. */
  readonly cursor: string;
  /** Calls `respond` on the source. Rejects if there is no valid response. */
  request<Response>(request: unknown, schema: z.ZodType<Response>): Promise<Response>;
  /** Runs `write` while nothing is being erased or expired. Rejects if the last response may contain erased data. */
  store(write: () => void | Promise<void>): Promise<void>;
  /** Everything before this cursor must be on disk. */
  saveCursor(cursor: string): void;
}

export interface HistoryPart {
  /** `origin` selects a copy, and null this gateway's own history. */
  respond(origin: string | null, request: unknown): Promise<unknown>;
  /** Resolves once the copy has everything that the source had at the start. */
  pull(transfer: Transfer): Promise<void>;
}
