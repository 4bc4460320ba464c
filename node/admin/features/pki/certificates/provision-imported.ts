/** After an import: people sign with the best of what they have now, which need not be what came last. */

import { addressKey } from '#domain/formats/address/address.ts';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { isImported } from '#domain/pki/keys/key-record.ts';
import { type PersonCommand, personDecider, personStream } from '#domain/users/person.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { metaOf, refusal, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { updatedSmimeKeys } from '#node/pki/ca/certified-keys.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { openPgpAbilities, openPgpKeys } from './lazy-openpgp.ts';

/** The read models have to show the import already. */
export async function assignBestKeys(
  deps: ServiceDeps,
  address: string,
  technology: 'smime' | 'openpgp',
  by: Actor,
): Promise<void> {
  const command =
    technology === 'smime' ? bestSmime(deps, address, by) : await bestOpenPgp(deps, address, by);
  if (!command) return;
  const meta = { ...metaOf(by), requestId: `${by.requestId}|${technology}|${addressKey(address)}` };
  const done = await execute(deps.ledger, personDecider, personStream(addressKey(address)), command, meta);
  if (done.kind === 'refused') throw refusal(done.refusal);
}

function bestSmime({ models }: ServiceDeps, address: string, { atMs }: Actor): PersonCommand | null {
  const smime = updatedSmimeKeys(models, address, atMs);
  return smime && { type: 'EquipWithSmime', smime, at: atMs };
}

/** One that partners can answer to goes first, then one that an operator imported, then the one that lasts longest. */
async function bestOpenPgp(
  { models }: ServiceDeps,
  address: string,
  by: Actor,
): Promise<PersonCommand | null> {
  const { describeKey } = await openPgpKeys();
  const { abilitiesOfKey } = await openPgpAbilities();
  const candidates = [];
  for (const { facts, status } of models.ownKeys.ofAddress(address)) {
    if (facts.technology !== 'openpgp' || status !== 'active') continue;
    const publicKey = fromBase64Url(facts.publicKey);
    const { sign, encrypt } = await abilitiesOfKey(publicKey, by.atMs);
    if (!sign.can || facts.usage === 'encrypt') continue;
    const { expiresAtMs, fingerprint, createdAtMs } = await describeKey(publicKey, by.atMs);
    const rank = [
      Number(encrypt.can && facts.usage !== 'sign'),
      Number(isImported(facts)),
      expiresAtMs ?? Infinity,
      createdAtMs,
    ];
    candidates.push({ rank, openPgp: { keyId: facts.keyId, fingerprint, notAfter: expiresAtMs } });
  }
  const [best] = candidates.sort((a, b) => {
    const place = a.rank.findIndex((value, i) => value !== b.rank[i]);
    return place < 0 ? 0 : a.rank[place]! < b.rank[place]! ? 1 : -1;
  });
  if (!best || best.openPgp.keyId === models.people.person(address)?.openPgp?.keyId) return null;
  return { type: 'EquipWithOpenPgp', openPgp: best.openPgp, at: by.atMs };
}
