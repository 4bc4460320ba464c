import { getDomain } from '#domain/formats/address/address.ts';
import type { ReadModels } from '#projections/read-models.ts';

/** Whether the setting covers this address, and nothing has been decided about the key. */
export function isEligibleForFirstUse(models: ReadModels, address: string, id: string): boolean {
  if (!models.keyAssignments.trustsFirstUse(getDomain(address)) || models.users.findDomain(address) !== null)
    return false;
  const fingerprint = id.slice(id.indexOf('/') + 1);
  const certificate = models.certificates.get(fingerprint);
  const key = models.partnerKeys.get(fingerprint);
  if (!certificate && !key) return true;
  const isUndecided = key
    ? key.status === 'untrusted'
    : certificate?.trust === 'by-path' && certificate.status === 'known';
  return isUndecided && models.partners.pinnedKey(address) !== id;
}
