/**
 * Snapshots of the read models, so that start-up replays only later events.
 *
 * A snapshot is used only if the same version wrote it and the log contains its head. Otherwise everything is replayed,
 * with the same result, so failing to read or write a snapshot is never an error.
 */
import { deserialize, serialize } from 'node:v8';
import type { Head } from '#consensus/event-log.ts';
import { VERSION } from '#node/platform/runtime/version.ts';
import { READ_MODELS_FORMAT, ReadModels } from '#projections/read-models.ts';
import type { LedgerPort } from './port.ts';

const SNAPSHOT_NAME = `read-models-${READ_MODELS_FORMAT}`;

/** With more OpenPGP keys than this, saving would hold up mail for 100 ms, so start-up replays the log instead. */
const KEYS_MAX = 20_000;

/** The snapshot's contents, in V8's structured clone format, which newer V8 versions can read. */
interface ModelsSnapshot {
  readonly version: string;
  readonly state: ReturnType<ReadModels['save']>;
}

/** Leaves the models empty if there is no usable snapshot. */
export async function restoreModels(
  ledger: Pick<LedgerPort, 'snapshots'>,
  models: ReadModels,
): Promise<void> {
  try {
    const snapshot = await ledger.snapshots.load(SNAPSHOT_NAME);
    const contents = snapshot && (deserialize(snapshot.data) as ModelsSnapshot); // The store has verified its hash.
    if (contents?.version === VERSION && contents.state.position === snapshot?.head.position)
      return models.restore(contents.state);
  } catch {
    // Replay everything.
  }
  models.restore({ ...new ReadModels().save(), texts: null }); // Undoes a partial restore, and deletes the old texts.
}

/** `head` is the head that the models have reached. Never rejects. */
export async function saveModels(
  ledger: Pick<LedgerPort, 'snapshots'>,
  models: ReadModels,
  head: Head,
): Promise<void> {
  if (models.partnerKeys.size > KEYS_MAX) return;
  try {
    const contents: ModelsSnapshot = { version: VERSION, state: models.save() };
    const { position, hash, generation } = head;
    await ledger.snapshots.save(SNAPSHOT_NAME, { position, hash, generation }, serialize(contents));
  } catch {
    // The next start just replays more.
  }
}
