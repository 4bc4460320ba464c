/**
 * Before a new generation starts from the local log, imports any later events from other gateways' logs and from this
 * gateway's former etcd member. Nothing may be appended meanwhile. Each event's position, chain link and signature are
 * verified, and the import stops at the first that fails. A generation is the life of one etcd cluster; recovering from
 * a lost majority starts the next.
 */
import { SYSTEM_CLOCK } from '#consensus/checkpoints.ts';
import { decodeRecord } from '#consensus/event-codec.ts';
import { StreamVersions } from '#consensus/event-group.ts';
import type { StoredEvent } from '#consensus/event-log.ts';
import type { KeyValueQuorum } from '#consensus/key-value-quorum.ts';
import type { LevelEventLog } from '#consensus/level-event-log.ts';
import { type KeyRing, type Signer, verifySignature } from '#consensus/signing.ts';
import { VaultSpace } from '#consensus/vault-space.ts';
import { Applier, type OnStored } from './applier.ts';
import { importSegments } from './import-segments.ts';
import { Replica } from './replica.ts';
import { decodeNextEvent, levelReplicaStore } from './replica-store.ts';
import { REPLICATION_TIMING } from './timing.ts';
import { VaultMirror } from './vault-mirror.ts';

export interface ImportPorts {
  readonly local: LevelEventLog;
  readonly clusterId: string;
  /** Generation of the quorum being read. */
  readonly generation: number;
  readonly signer: Signer;
  readonly keys: KeyRing;
  /** Called once events are durable and before the next are verified, so that the key ring can apply them. */
  readonly onStored: OnStored;
  readonly changesKeys: (event: Pick<StoredEvent, 'stream'>) => boolean;
}

/**
 * The records must start right after the local head. Rejects with `log-damaged` on an invalid signature, or with the
 * source's error.
 */
export async function importRecords(ports: ImportPorts, records: AsyncIterable<Uint8Array>): Promise<void> {
  const { local, keys, onStored, changesKeys } = ports;
  const store = levelReplicaStore(local.levelStore);
  const applier = new Applier(store, new StreamVersions(), onStored);
  const verify = (event: StoredEvent): Promise<boolean> => verifySignature(event, keys);
  const shouldContinue = (): boolean => true;
  await importSegments(
    { store, applier, decodeNext: decodeNextEvent, changesKeys, verify, shouldContinue, committed: null },
    bufferUntilRedacted(records),
  );
}

/** Holds back a redacted record and all later ones until its redaction event has arrived, since no other source has it. */
async function* bufferUntilRedacted(records: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const buffered: Uint8Array[] = [];
  let awaitedPosition = 0n;
  for await (const record of records) {
    const { position, redacted = 0n } = decodeRecord(Buffer.from(record));
    if (redacted > awaitedPosition) awaitedPosition = redacted;
    buffered.push(record);
    if (position >= awaitedPosition) yield* buffered.splice(0);
  }
}

/**
 * Imports the quorum's events beyond the local head, and its vault. If the local log does not reach the quorum's head,
 * rejects with the reason and keeps what was stored.
 */
export async function importFromQuorum(ports: ImportPorts, quorum: KeyValueQuorum): Promise<void> {
  const { local, clusterId, signer, keys } = ports;
  const clock = SYSTEM_CLOCK;
  const timing = REPLICATION_TIMING;
  const replica = new Replica({
    ...ports,
    quorum,
    clock,
    timing,
    store: levelReplicaStore(local.levelStore),
    peers: { segments: noSegments },
    verify: (event) => verifySignature(event, keys),
    decodeNext: decodeNextEvent,
    mayWrite: () => false,
    random: Math.random,
  });
  const mirror = new VaultMirror({
    quorum,
    clusterId,
    signer,
    keys,
    clock,
    store: local.levelStore,
    local: new VaultSpace(local.levelStore),
    timeoutMs: timing.txnTimeoutMs,
    catchUp: () => replica.catchUp(),
  });
  try {
    await replica.start();
    // After the events, which determine whose signatures are valid on vault entries.
    await mirror.start();
    const { position } = await local.head();
    const end = replica.view.head?.position ?? null;
    if (end === null) throw new Error(replica.problem);
    if (position < end) throw new Error(replica.problem || `${end - position} events cannot be stored here`);
  } finally {
    await replica.close();
    await mirror.close();
  }
}

async function* noSegments(): AsyncGenerator<Uint8Array> {}
