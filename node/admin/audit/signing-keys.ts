/** Lists the keys that have signed this gateway's event log, for comparison with those in an export. */
import { createHash } from 'node:crypto';
import { CLUSTER_STREAM, clusterDecider } from '#domain/cluster/cluster.ts';
import type { ClusterEvent } from '#domain/cluster/cluster-messages.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

export interface GatewaySigningKey {
  readonly node: string;
  /** Raw Ed25519, base64url. */
  readonly publicKey: string;
  /** The SHA-256 of the raw key, in hex. */
  readonly fingerprint: string;
  /** When the gateway joined the cluster or, for the first one, when the log began. */
  readonly fromMs: number;
  /** When it was removed. Null while it is a member. */
  readonly untilMs: number | null;
  /** Whether it is the key of the gateway that responds. */
  readonly isOwn: boolean;
}

export const keyFingerprint = (publicKey: string): string =>
  createHash('sha256').update(Buffer.from(publicKey, 'base64url')).digest('hex');

/** Oldest first. A gateway that was removed and has rejoined has a row for each period. */
export async function listSigningKeys(
  ledger: Pick<LedgerPort, 'identity' | 'read' | 'readStream'>,
): Promise<GatewaySigningKey[]> {
  const identity = await ledger.identity();
  const ownKey = Buffer.from(identity.publicKey).toString('base64url');
  const toRow = (node: string, publicKey: string, fromMs: number): GatewaySigningKey => ({
    node,
    publicKey,
    fingerprint: keyFingerprint(publicKey),
    fromMs,
    untilMs: null,
    isOwn: publicKey === ownKey,
  });
  const [first] = await ledger.read(1n, 1);
  const beganMs = first?.atMs ?? Date.now();
  let keys: GatewaySigningKey[] = [];
  for (const stored of await ledger.readStream(CLUSTER_STREAM)) {
    const event = decodeEvent<ClusterEvent>(clusterDecider, stored);
    if (event.type === 'GatewayAdmitted')
      keys.push(toRow(event.node, event.publicKey, keys.length === 0 ? beganMs : event.at));
    else if (event.type === 'GatewayRemoved')
      keys = keys.map((key) =>
        key.node === event.node ? { ...key, untilMs: key.untilMs ?? event.at } : key,
      );
  }
  return keys.length > 0 ? keys : [toRow(identity.node, ownKey, beganMs)];
}
