/**
 * The jobs of the thread that reads decision records (record-reader.ts): find a message's records, replay them,
 * test a draft against the newest ones, and delete those of erased addresses. Records are decrypted only here.
 */

import { parseDecision } from '#domain/policy/decision-record.ts';
import type { ErasedAddress } from '#domain/users/erasure/pseudonym.ts';
import { recordScrubber } from '#domain/users/erasure/scrub-record.ts';
import { webKeysClient } from '#node/pki/keys/client.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Handlers, Method, Request } from '#node/platform/ipc/port.ts';
import { eraseRecords } from '#node/storage/decisions/erase-records.ts';
import { linesOfRecords, type RecordFile, recordFilesIn } from '#node/storage/decisions/record-file.ts';
import {
  type ReplayedDecision,
  type RuleSetsByPosition,
  replayDecision,
  type TracedDecision,
} from './replay-decision.ts';
import { type DraftTrial, draftEvaluator, type TriedMails } from './try-draft.ts';

/** A record is written shortly after its decision, and a busy disk may delay both. */
const TIME_TOLERANCE_MS = 300_000;

export type ReadLayout = Pick<Layout, 'decisions' | 'decisionsPublicKey' | 'keysDecisionsSocket'>;

export interface RecordJobs {
  /** Finds a message's records, as text. `aroundMs` lists the approximate decision times. */
  find(request: { readonly spoolId: string; readonly aroundMs: readonly number[] }): readonly string[];
  replay(request: ReplayRequest): readonly ReplayedDecision[];
  try(trial: DraftTrial): TriedMails;
  erase(request: { readonly file: RecordFile; readonly erased: readonly ErasedAddress[] }): null;
}

export interface ReplayRequest {
  readonly ruleSets: RuleSetsByPosition;
  /** Records, each with the recipients that it applies to. */
  readonly decisions: readonly {
    readonly record: string;
    readonly traced: readonly TracedDecision[];
  }[];
}

export interface RecordJob {
  readonly do: Method<RecordJobs>;
  readonly params: Request<RecordJobs[keyof RecordJobs]>;
}

type ReadLines = (file: RecordFile) => Promise<string[]>;

export function recordJobs(layout: ReadLayout): Handlers<RecordJobs> {
  async function withKeys<T>(work: (readLines: ReadLines) => Promise<T>): Promise<T> {
    const keys = webKeysClient(layout);
    try {
      return await work(({ path }) => linesOfRecords(path, (box) => keys.openDecisionFileKey({ box })));
    } finally {
      keys.close();
    }
  }

  return {
    find: (request) => withKeys((readLines) => find(recordFilesIn(layout.decisions), request, readLines)),
    replay: ({ decisions, ruleSets }) =>
      decisions.flatMap(({ record, traced }) => replayDecision(parseDecision(record), ruleSets, traced)),
    try: (trial) => withKeys((readLines) => tryDraft(recordFilesIn(layout.decisions), trial, readLines)),
    erase: ({ file, erased }) =>
      withKeys(async (readLines) => {
        const scrub = recordScrubber(erased);
        await eraseRecords(file, layout.decisionsPublicKey, readLines, (line) => scrub(line) !== null);
        return null;
      }),
  };
}

type LinesOf = (file: RecordFile) => Promise<string[]>;

async function find(
  files: readonly RecordFile[],
  { spoolId, aroundMs }: Request<RecordJobs['find']>,
  linesOf: LinesOf,
): Promise<string[]> {
  const found: string[] = [];
  for (const [i, file] of files.entries()) {
    const endsMs = files[i + 1]?.beginsMs ?? Number.POSITIVE_INFINITY;
    const isNear = aroundMs.some(
      (ms) => file.beginsMs <= ms + TIME_TOLERANCE_MS && endsMs >= ms - TIME_TOLERANCE_MS,
    );
    if (!isNear) continue;
    for (const line of await linesOf(file))
      if (line.includes(spoolId) && parseDecision(line).spoolId === spoolId) found.push(line);
  }
  return found;
}

async function tryDraft(
  files: readonly RecordFile[],
  trial: DraftTrial,
  linesOf: LinesOf,
): Promise<TriedMails> {
  const evaluator = draftEvaluator(trial);
  for (const file of files.toReversed()) {
    const lines = await linesOf(file);
    if (!lines.reverse().every((line) => evaluator.take(line))) break;
  }
  return evaluator.result();
}
