/** Whether keys and certificates that came with a mail are in the store; what is being recorded now is waited for. */

import { setTimeout as wait } from 'node:timers/promises';
import { isNewCertificate } from '#domain/pki/certificates/certificate.ts';
import type { ModelsFeed } from '#node/storage/ledger/models-feed.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { catchUp } from '../context/context.ts';
import type { MailName } from '../pipeline/contracts/discovered-keys.ts';

const MESSAGE_ID_CHARACTERS_MAX = 200; // Real ones have below a hundred.

const WAIT_MS = 5_000; // Judging a new certificate asks its authority's servers; the mail does not wait long for them.

/** What is being recorded, by SHA-256 of the certificate or fingerprint of the key. */
export type PendingKeys = Map<string, Promise<void>>;

interface StoredKeyPorts {
  readonly models: ReadModels;
  readonly feed: Pick<ModelsFeed, 'reached'>;
  readonly ledger: Pick<LedgerPort, 'head'>;
  readonly keeping: PendingKeys;
}

export function storedKeyCheck({ models, feed, ledger, keeping }: StoredKeyPorts) {
  const isStored = (id: string): boolean =>
    !isNewCertificate(models.certificates.get(id)) ||
    models.partnerKeys.get(id) !== null ||
    models.authorities.anchor(id) !== null;
  return async (ids: readonly string[]): Promise<boolean> => {
    const inFlight = ids.flatMap((id) => keeping.get(id) ?? []);
    if (inFlight.length > 0) {
      const recorded = Promise.all(inFlight).then(() => catchUp({ ledger, feed }));
      await Promise.race([recorded.catch(() => {}), wait(WAIT_MS, undefined, { ref: false })]);
    }
    return ids.every(isStored);
  };
}

/** Why a certificate or key is in the log: the mail that it came with, as the trace names it and as its sender does. */
export function importReason(
  { spoolId, messageId }: MailName,
  how: 'with the signed mail' | 'with the mail' | 'attached to the mail',
): string {
  const id = (messageId ?? '').replace(/[^\x21-\x7e]/g, '').slice(0, MESSAGE_ID_CHARACTERS_MAX);
  return `came ${how} ${spoolId}${id === '' ? '' : `, Message-ID ${id}`}`;
}
