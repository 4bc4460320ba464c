/**
 * `cluster/cluster.json` records this gateway's cluster membership, its identity and the last known addresses of the
 * others. It duplicates the log, because startup needs this before the log is open and without a quorum.
 *
 * Written by `ledger` and initially by `sealgate cluster init` or `join`. A standalone gateway has no such file.
 */
import { z } from 'zod';
import type { Layout } from '#node/platform/config/layout.ts';
import { WORLD_READABLE_MODE } from '#node/platform/files/modes.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';

export const knownMemberSchema = z.strictObject({
  node: z.string(),
  name: z.string(),
  role: z.enum(['voter', 'gateway', 'standby', 'witness']),
  site: z.string(),
  peerAddress: z.string(),
  /** `https://host:port` of its etcd for clients and for other members, even while it is not a voter. */
  etcdClient: z.string(),
  etcdPeer: z.string(),
});

/** An internal CA of the cluster. `series` is the version number of its key. */
const nodeCaSchema = z.strictObject({ series: z.number().int().positive(), certificate: z.string() });
export const nodeCasSchema = z.strictObject({
  gateway: nodeCaSchema,
  peer: nodeCaSchema,
  client: nodeCaSchema,
});

export const partialNodeCasSchema = nodeCasSchema.partial();

export const clusterFileSchema = z.strictObject({
  format: z.literal(1),
  clusterId: z.uuid(),
  /** Counts the etcd clusters that have ordered this log. Recovering from a lost majority increments it. */
  generation: z.number().int().positive(),
  node: z.string(),
  /** `external`: an etcd run by the operator (`cluster.external`), so no gateway votes. */
  engine: z.enum(['own', 'external']).default('own'),
  /** The signer of the log's first events (raw Ed25519, base64url), which is the key ring's trust anchor. */
  founder: z.strictObject({ node: z.string(), publicKey: z.string() }),
  /** Decimal position of the event that admitted this gateway. Nothing is served until the local log has reached it. */
  admittedAt: z.string().regex(/^\d{1,20}$/),
  /** This generation's etcd has yet to be initialised with this gateway's head and vault. */
  forming: z.boolean(),
  members: z.array(knownMemberSchema),
  /** An operator requested a new generation here. It is complete when `generation` matches and nothing is pending. */
  recovering: z
    .strictObject({
      generation: z.number().int().positive(),
      dead: z.array(z.string()),
      actor: z.string(),
      reason: z.string(),
    })
    .nullable()
    .default(null),
  /** The generation has started here, but its event has not been recorded yet. */
  pending: z
    .strictObject({ from: z.string(), atMs: z.number(), authorities: nodeCasSchema })
    .nullable()
    .default(null),
  /** An older log of this machine that was set aside and has yet to be checked for events missing from the current log. */
  aside: z
    .strictObject({ folder: z.string(), node: z.string(), generation: z.number().int().positive() })
    .nullable()
    .default(null),
  /** The previous generation's local etcd data, if it could not be read completely, and the reason. */
  unread: z.strictObject({ folder: z.string(), reason: z.string() }).optional(),
  /** Set if this gateway is known to have been removed; otherwise empty. */
  removed: z.string().default(''),
});

/** Initial values for a new member's file. */
export const CLUSTER_FILE_DEFAULTS = { recovering: null, pending: null, aside: null, removed: '' } as const;

export type KnownMember = z.infer<typeof knownMemberSchema>;
export type ClusterFile = z.infer<typeof clusterFileSchema>;

/** Returns null on a standalone gateway. Throws if the file is unreadable, which must never be mistaken for standalone mode. */
export function readClusterFile({ clusterFile }: Pick<Layout, 'clusterFile'>): ClusterFile | null {
  const text = readTextIfExists(clusterFile);
  if (text === null) return null;
  try {
    return clusterFileSchema.parse(JSON.parse(text));
  } catch {
    throw new Error(`${clusterFile} is damaged; restore it from a backup of this gateway`);
  }
}

export function writeClusterFile({ clusterFile }: Pick<Layout, 'clusterFile'>, content: ClusterFile): void {
  writeDurable(
    clusterFile,
    `${JSON.stringify(clusterFileSchema.parse(content), null, 2)}\n`,
    WORLD_READABLE_MODE,
  );
}

/** A witness's data directory must never be used for a gateway. */
export function isWitness(layout: Layout): boolean {
  const file = readClusterFile(layout);
  return file?.members.find(({ node }) => node === file.node)?.role === 'witness';
}

export function toKnownMember(member: KnownMember): KnownMember {
  const { node, name, role, site, peerAddress, etcdClient, etcdPeer } = member;
  return { node, name, role, site, peerAddress, etcdClient, etcdPeer };
}
