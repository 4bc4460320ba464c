/** Checks whether the keys and certificates from a message are stored, waiting for imports in progress. */

import { addressKey } from '#domain/formats/address/address.ts';
import { isNewCertificate } from '#domain/pki/certificates/certificate.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { catchUp } from '#node/storage/ledger/models-feed.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

const IMPORT_WAIT_MS = 5_000; // Validating a new certificate contacts its CA, and the message must not wait long for that.

const REPLY_WAIT_MS = 15_000; // Longer than a revocation check that gets no response.

/** Imports in progress, by certificate SHA-256 or key fingerprint. A trusted signer's import is also listed by `signerKey`. */
export type PendingKeys = Map<string, Promise<void>>;

export const signerKey = (address: string): string => `signer ${addressKey(address)}`;

/** Waits for these recipients' certificates, so that an automatic reply does not overtake the import and leave unencrypted. */
export async function awaitSignerImports(
  { models, pendingImports }: Pick<StoredKeyPorts, 'models' | 'pendingImports'>,
  recipients: readonly string[],
): Promise<void> {
  if (pendingImports.size === 0) return;
  const names = recipients.flatMap((address) => models.keyAssignments.listAddressVariants(address));
  const inFlight = names.flatMap((name) => pendingImports.get(signerKey(name)) ?? []);
  await withTimeout(Promise.all(inFlight), REPLY_WAIT_MS);
}

interface StoredKeyPorts extends Pick<MailContext, 'models' | 'feed'> {
  readonly ledger: Pick<LedgerPort, 'head'>;
  readonly pendingImports: PendingKeys;
}

export function createStoredKeyCheck({ models, feed, ledger, pendingImports }: StoredKeyPorts) {
  const isStored = (id: string): boolean =>
    !isNewCertificate(models.certificates.get(id)) ||
    models.partnerKeys.get(id) !== null ||
    models.cas.findAnchor(id) !== null ||
    models.publicRoots.store.roots.some(({ sha256 }) => sha256 === id);
  return async (ids: readonly string[]): Promise<boolean> => {
    const inFlight = ids.flatMap((id) => pendingImports.get(id) ?? []);
    if (inFlight.length > 0) {
      const recorded = Promise.all(inFlight).then(() => catchUp({ ledger, feed }));
      await withTimeout(recorded, IMPORT_WAIT_MS).catch(() => {});
    }
    return ids.every(isStored);
  };
}
