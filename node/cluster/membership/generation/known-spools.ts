/**
 * `cluster/spools.json` records the last known owner of each spool. A new generation starts from it, so that no gateway
 * resumes a spool that another has taken over. Epochs only increase. A generation is the life of one etcd cluster. An
 * epoch counts the takeovers and returns of a spool.
 */
import { join } from 'node:path';
import { z } from 'zod';
import { type KeyValueQuorum, prefixEnd } from '#consensus/key-value-quorum.ts';
import {
  jsonBytes,
  parseSpoolClaim,
  SPOOL_PREFIX,
  type SpoolClaim,
} from '#node/cluster/membership/etcd/member-keys.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { readJsonFile } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import type { ClusterView } from '#node/storage/ledger/cluster-port.ts';

const claimsSchema = z.record(
  z.string(),
  z.object({ epoch: z.number().int().positive(), owner: z.string() }),
);

const claimsPath = ({ cluster }: Pick<Layout, 'cluster'>): string => join(cluster, 'spools.json');

/** Returns no claims if the file is missing or unreadable, which means the initial epochs. */
function readSavedClaims(layout: Pick<Layout, 'cluster'>): Record<string, SpoolClaim> {
  return readJsonFile(claimsPath(layout), claimsSchema) ?? {};
}

/** Saves the claims in a view that are newer than the known ones. */
export function saveSpoolClaims(
  layout: Pick<Layout, 'cluster'>,
  { members, formerMembers }: Pick<ClusterView, 'members' | 'formerMembers'>,
): void {
  const claims = [...members, ...formerMembers].map(
    ({ node, spoolEpoch, spoolOwner }) => [node, { epoch: spoolEpoch, owner: spoolOwner }] as const,
  );
  saveClaims(layout, claims);
}

function saveClaims(
  layout: Pick<Layout, 'cluster'>,
  claims: readonly (readonly [node: string, SpoolClaim])[],
): void {
  const saved = readSavedClaims(layout);
  const newer = claims.filter(([node, { epoch }]) => epoch > (saved[node]?.epoch ?? 1));
  if (newer.length === 0) return;
  writeDurable(claimsPath(layout), JSON.stringify({ ...saved, ...Object.fromEntries(newer) }));
}

/** Saves newer claims from the previous generation's quorum, which may have advanced after the last view. */
export async function saveSpoolsFromQuorum(
  layout: Pick<Layout, 'cluster'>,
  quorum: Pick<KeyValueQuorum, 'range'>,
): Promise<void> {
  const { values } = await quorum.range({ key: SPOOL_PREFIX, end: prefixEnd(SPOOL_PREFIX) });
  const claims = values.flatMap((entry) => {
    const claim = parseSpoolClaim(entry);
    return claim ? [[entry.key.slice(SPOOL_PREFIX.length), claim] as const] : [];
  });
  saveClaims(layout, claims);
}

/** Writes the known claims to a new generation's quorum, unless a spool already has a claim there. */
export async function restoreSpoolClaims(
  layout: Pick<Layout, 'cluster'>,
  quorum: KeyValueQuorum,
): Promise<void> {
  for (const [node, claim] of Object.entries(readSavedClaims(layout))) {
    const key = SPOOL_PREFIX + node;
    await quorum.txn({
      compare: [{ key, createRevision: 0n }],
      success: [{ type: 'put', key, value: jsonBytes(claim) }],
    });
  }
}
