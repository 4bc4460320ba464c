/**
 * Repeats the erasures among the diverged events. They no longer contain the address, so it is looked up in the current
 * log by its digest.
 */
import { addressKey } from '#domain/formats/address/address.ts';
import { parseDomainKeysAddress } from '#domain/users/domain-keys.ts';
import { erasureDecider, erasureStream } from '#domain/users/erasure/erasure.ts';
import { replaceAddresses } from '#domain/users/erasure/mentions.ts';
import { addressDigest, type Pseudonym, PseudonymIndex } from '#domain/users/erasure/pseudonym.ts';
import { type EraseDeps, executeErasure } from '#node/admin/features/users/erasure/execute-erasure.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { awaitReadModels, perform } from '#node/admin/server/api/service-deps.ts';
import { readAllEvents } from '#node/privacy/erasure/redact-log.ts';
import { metaForStep } from '#node/storage/ledger/execute.ts';
import type { LocalDivergence } from './merge-context.ts';

export async function repeatErasures(
  deps: EraseDeps,
  { erasures, base }: LocalDivergence,
  actor: Actor,
): Promise<void> {
  if (erasures.length === 0) return;
  const addresses = await findAddresses(deps, erasures);
  for (const erasure of erasures) {
    const meta = metaForStep(actor, erasure.pseudonym);
    // The address comes before its aliases, which its erasure normally covers.
    const known = erasure.digests.flatMap((digest) => addresses.get(digest) ?? []);
    for (const [index, address] of known.entries()) {
      if (parseDomainKeysAddress(address) !== null) continue; // No operator can erase a domain's keys.
      await awaitReadModels(deps);
      const latest = deps.models.erasures.findLatest(address);
      if (latest && !latest.inProgress && latest.position > base) continue;
      await executeErasure(deps, address, [], metaForStep(meta, index));
    }
    if (!addresses.has(erasure.digests[0]!)) await eraseByDigest(deps, erasure, meta);
  }
}

/** Returns the addresses in the current log that these erasures cover, by digest. */
async function findAddresses(deps: EraseDeps, erasures: readonly Pseudonym[]): Promise<Map<string, string>> {
  const index = new PseudonymIndex(erasures);
  const checked = new Set<string>();
  const found = new Map<string, string>();
  const check = (address: string): null => {
    if (!checked.has(address))
      for (const { salt } of index.findByAddress(address))
        found.set(addressDigest(salt, address), addressKey(address));
    checked.add(address);
    return null;
  };
  for await (const { stream, actor, reason, payload } of readAllEvents(deps))
    replaceAddresses(`${stream} ${actor} ${reason} ${Buffer.from(payload).toString()}`, check);
  return found;
}

/** The log does not have the address, but traces and decision records may. Every gateway cleans those by the digests. */
async function eraseByDigest(deps: EraseDeps, erasure: Pseudonym, actor: Actor): Promise<void> {
  const address = erasure.pseudonym;
  if (deps.models.erasures.findLatest(address) === null) {
    const remains = (['log', 'backups', 'traces', 'cluster'] as const).map((kind) => ({
      kind,
      count: 0,
      names: [],
    }));
    const begin = { type: 'BeginErasure', address, goes: {}, remains, pseudonym: erasure } as const;
    await perform(deps, erasureDecider, erasureStream(address), begin, metaForStep(actor, 'begin'));
  }
  await executeErasure(deps, address, null, actor);
}
