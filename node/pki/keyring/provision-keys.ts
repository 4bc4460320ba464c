/**
 * Provisions a user's signing keys on demand: S/MIME from the built-in CA, or OpenPGP.
 *
 * Concurrent requests for one user are coalesced, and resolve once the read models show the keys.
 */
import { randomUUID } from 'node:crypto';
import { LogError } from '#consensus/event-log.ts';
import { addressKey } from '#domain/formats/address/address.ts';
import { parseDomainKeysAddress } from '#domain/users/domain-keys.ts';
import type { CertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { provisionOpenPgpKey } from '#node/pki/ca/openpgp-keys.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { ModelsFeed } from '#node/storage/ledger/models-feed.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { ProvisionKeys } from './signing-keys.ts';

export interface ProvisioningPorts {
  readonly models: ReadModels;
  readonly feed: ModelsFeed;
  readonly ledger: LedgerPort;
  readonly keys: KeysPort;
  readonly certificateAuthority: CertificateAuthority;
  readonly node: string;
  readonly nowMs: () => number;
}

export function createKeyProvisioner(ports: ProvisioningPorts): ProvisionKeys {
  const inFlight = new Map<string, Promise<void>>();
  return (address, method) => {
    const key = `${method}|${addressKey(address)}`;
    const running =
      inFlight.get(key) ?? provision(ports, address, method).finally(() => inFlight.delete(key));
    inFlight.set(key, running);
    return running;
  };
}

async function provision(
  ports: ProvisioningPorts,
  address: string,
  method: 'smime' | 'openpgp',
): Promise<void> {
  const domain = ports.models.users.findDomain(address);
  const user = ports.models.users.findEnrolled(address);
  if (!domain || (!user && !domain.settings.enrolAtFirstNeed)) return; // The pipeline then reports that the sender has no key.
  const { writable, reason } = await ports.ledger.status();
  // Fail before generating a key that could not be recorded. An OpenPGP key cannot be renewed offline.
  const isRenewal =
    method === 'openpgp' && ports.models.ownKeys.get(user?.openPgp?.keyId ?? '')?.status === 'active';
  if (!writable && (isRenewal || !(await ports.ledger.offline.status()).active))
    throw new LogError('no-quorum', reason);
  const name = user?.name ?? parseDomainKeysAddress(address) ?? '';
  const meta = {
    requestId: randomUUID(),
    actor: `node/${ports.node}`,
    reason: 'first message to be signed',
    atMs: ports.nowMs(),
  };
  const request = { address, name, isOnDemand: true };
  if (method === 'smime') await ports.certificateAuthority.enrol(request, meta);
  else await provisionOpenPgpKey(ports, { ...request, language: domain.settings.language }, meta);
  const { position } = await ports.ledger.head();
  await ports.feed.waitForPosition(position);
}
