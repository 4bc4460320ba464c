/**
 * Renews the OpenPGP keys of our people once a year, also of those who sign nothing for a while: partners go on encrypting to
 * them. A partner's copy is good for another year then, so there is time until it has to be replaced.
 */
import { isImported } from '#domain/pki/keys/key-record.ts';
import type { CommandMeta } from '#node/storage/ledger/execute.ts';
import { isLogAway } from '#node/storage/ledger/log-away.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { CompanyKeyPorts } from './company-key.ts';
import { renewOneOpenPgp, VALIDITY_MS } from './renew-one-openpgp.ts';

const RENEW_BEFORE_MS = VALIDITY_MS / 2;
/** Some ten milliseconds each; a company whose keys were all made in one week is through within days. */
const RENEWED_MAX = 300;

/** To be called every hour or so, on one gateway. Gives how many were renewed. One that cannot be holds up no other. */
export async function renewOpenPgpKeys(
  models: Pick<ReadModels, 'people' | 'ownKeys'>,
  ports: CompanyKeyPorts,
  meta: CommandMeta,
  onFailure: (address: string, why: string) => void,
): Promise<number> {
  let renewed = 0;
  for (const { address, openPgp } of [...models.people.people()]) {
    if (renewed >= RENEWED_MAX) break;
    if (openPgp === null || (openPgp.notAfter ?? Infinity) > meta.atMs + RENEW_BEFORE_MS) continue;
    const key = models.ownKeys.get(openPgp.keyId);
    if (key?.status !== 'active' || isImported(key.facts) || !models.people.domainOf(address)) continue;
    const own = { ...meta, requestId: `${meta.requestId}|${address}` };
    try {
      if (await renewOneOpenPgp(ports, [openPgp.keyId], own)) renewed += 1;
    } catch (error) {
      if (isLogAway(error)) throw error; // For all of them.
      onFailure(address, (error as Error).message);
    }
  }
  return renewed;
}
