/** Publishes the state of each webmail server to `web`, in a file that is rewritten only when its content changes. */

import { type PollResponse, WEBMAIL_FEATURES } from '#node/partners/webmail/protocol/poll.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { FILE_MODE } from '#node/platform/files/modes.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import {
  NO_WEBMAIL,
  type WebmailProblem,
  type WebmailServerState,
  type WebmailState,
} from '#node/storage/queue/webmail-state.ts';
import type { Replicator } from './replicator.ts';
import type { ServerError } from './server-client.ts';

const FREE_BYTES_PRECISION = 2; // Free space is rounded, so that small fluctuations do not rewrite the status file.

export class StatusFile {
  /** The number of submissions that this gateway has rejected and a server still lists. */
  refusedPosts = 0;
  /** Whether servers of an older release are reported as outdated. */
  needsUpgrade = false;
  readonly #path: string;
  readonly #now: () => number;
  readonly #states = new Map<string, Omit<WebmailServerState, 'behindSinceMs'>>();
  #lastWrittenText: string;

  constructor(path: string, now: () => number) {
    this.#path = path;
    this.#now = now;
    this.#lastWrittenText = readTextIfExists(path) ?? '';
  }

  findProblem(name: string): WebmailProblem | undefined {
    return this.#states.get(name)?.problem?.kind;
  }

  recordResponse(name: string, response: PollResponse, { hasRecovered }: { hasRecovered: boolean }): void {
    const previous = this.#states.get(name);
    const { freeBytes, freeBytesMin } = response.counts;
    const problem = detectProblem(response);
    this.#states.set(name, {
      name,
      problem: problem && { ...problem, sinceMs: this.#getProblemStart(name, problem.kind) },
      features: response.features,
      seenAtMs: hasRecovered ? this.#now() : (previous?.seenAtMs ?? this.#now()),
      counts: {
        ...response.counts,
        freeBytes: Number(freeBytes.toPrecision(FREE_BYTES_PRECISION)),
        freeBytesMin,
      },
    });
  }

  /** `respondedAtMs` is the time of the last response, because a healthy server's polls are not written to the file. */
  recordError(name: string, { kind, message }: ServerError, respondedAtMs: number | null): void {
    const previous = this.#states.get(name);
    this.#states.set(name, {
      name,
      problem: { kind, text: message, sinceMs: this.#getProblemStart(name, kind) },
      seenAtMs: respondedAtMs,
      counts: previous?.counts ?? null,
      features: previous?.features,
    });
  }

  remove(name: string): void {
    this.#states.delete(name);
  }

  write(replicator: Pick<Replicator, 'listSyncedSources' | 'behindSinceMs'>): void {
    const rows = [...this.#states.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
    const state: WebmailState = {
      ...NO_WEBMAIL,
      servers: rows.map((row) => {
        const hasAllOf = replicator.listSyncedSources(row.name);
        return {
          ...row,
          behindSinceMs: replicator.behindSinceMs(row.name),
          ...(hasAllOf.length > 0 && { hasAllOf }),
          ...(this.needsUpgrade && isOlderRelease(row) && { isOutdated: true as const }),
        };
      }),
      refusedPosts: this.refusedPosts,
    };
    const text = JSON.stringify(state);
    if (text === this.#lastWrittenText || (this.#lastWrittenText === '' && rows.length === 0)) return;
    replaceFile(this.#path, text, FILE_MODE);
    this.#lastWrittenText = text;
  }

  /** A problem of the same kind as before keeps its start. */
  #getProblemStart(name: string, kind: WebmailProblem): number {
    const previous = this.#states.get(name)?.problem;
    return previous?.kind === kind ? previous.sinceMs : this.#now();
  }
}

function detectProblem({ counts, lost }: PollResponse): { kind: WebmailProblem; text: string } | null {
  if (lost > 0) return { kind: 'damaged', text: `the files of ${lost} messages are missing from its disk` };
  if (counts.freeBytes < counts.freeBytesMin)
    return { kind: 'full', text: 'its disk is full and it cannot accept mail' };
  return null;
}

const isOlderRelease = ({
  counts,
  features = [],
}: Pick<WebmailServerState, 'counts' | 'features'>): boolean =>
  counts !== null && WEBMAIL_FEATURES.some((feature) => !features.includes(feature));
