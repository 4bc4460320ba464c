/**
 * Makes the members drop the segments of their write-ahead logs that hold the originals of redacted events, which a quiet
 * cluster would keep for years. etcd deletes a segment by itself once a snapshot has been taken in a later one. So this
 * fills the current segment, and then adds enough entries for a snapshot.
 *
 * The filler is transactions whose comparison fails: etcd logs them, but they change nothing in its database.
 */
import { SNAPSHOT_COUNT } from '#consensus/etcd/command-line.ts';
import type { EtcdAdministration } from '#consensus/etcd/etcd-administration.ts';
import type { Position } from '#consensus/event-log.ts';
import type { KeyValueQuorum } from '#consensus/key-value-quorum.ts';

const PROGRESS_KEY = 'wal-displaced'; // `<position of the redaction> <rounds done>`
const FILLER_KEY = 'wal-filler'; // Never exists.
const SEGMENT_BYTES = 64_000_000;
const LARGE_FILLER_BYTES = 128 * 1024; // One at a time, so that an append waits little behind it on a slow link.
const SMALL_FILLERS_PER_ROUND = 50;
const LARGE_ROUNDS = Math.ceil(SEGMENT_BYTES / LARGE_FILLER_BYTES);
const ROUNDS = LARGE_ROUNDS + SNAPSHOT_COUNT / SMALL_FILLERS_PER_ROUND + 1;
const STEP_MS = 5000; // Other maintenance waits meanwhile.
const CALL_OPTIONS = { timeoutMs: 10_000 };

/** Does a few seconds of the work. The events up to `redaction` must have been trimmed. */
export async function displaceWal(
  root: KeyValueQuorum,
  administration: Pick<EtcdAdministration, 'status'>,
  addresses: readonly string[],
  redaction: Position,
): Promise<'pending' | 'finished' | 'already-finished'> {
  const progress = await root.range({ key: PROGRESS_KEY }, CALL_OPTIONS);
  const progressText = Buffer.from(progress.values[0]?.value ?? []).toString();
  const [position, rounds] = progressText.split(' ');
  const firstRound = position === String(redaction) ? Number(rounds) : 0;
  if (firstRound >= ROUNDS) return 'already-finished';
  const save = (roundsDone: number) =>
    root.txn(
      {
        compare: [],
        success: [{ type: 'put', key: PROGRESS_KEY, value: Buffer.from(`${redaction} ${roundsDone}`) }],
      },
      CALL_OPTIONS,
    );
  // A member that falls behind is sent a snapshot instead of the filler, so every member must keep up.
  const statuses = await Promise.all(
    addresses.map((address) => administration.status(address).catch(() => null)),
  );
  if (statuses.includes(null) && firstRound > 0) await save(0);
  if (!statuses.every((status) => status && status.revision >= progress.revision)) return 'pending';
  const endRound = firstRound < LARGE_ROUNDS ? LARGE_ROUNDS : ROUNDS;
  const deadlineMs = performance.now() + STEP_MS;
  let round = firstRound;
  for (; round < endRound && performance.now() < deadlineMs; round++) {
    if (round < LARGE_ROUNDS) await addFiller(root, LARGE_FILLER_BYTES);
    else await Promise.all(Array.from({ length: SMALL_FILLERS_PER_ROUND }, () => addFiller(root, 1)));
  }
  await save(round);
  return round < ROUNDS ? 'pending' : 'finished';
}

async function addFiller(root: KeyValueQuorum, bytes: number): Promise<void> {
  const put = { type: 'put', key: FILLER_KEY, value: new Uint8Array(bytes) } as const;
  await root.txn({ compare: [{ key: FILLER_KEY, createRevision: 1n }], success: [put] }, CALL_OPTIONS);
}
