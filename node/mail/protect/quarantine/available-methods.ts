/** Determines the methods now available for a quarantined recipient, with the same request as the pipeline. */

import { directClaim } from '#domain/mail/author.ts';
import type { Method } from '#domain/policy/facts.ts';
import type { QuarantineCause } from '#domain/policy/planning/quarantine-reason.ts';
import type { FactsRequest } from '#node/mail/pipeline/contracts/facts.ts';
import type { LookupRequests } from '#node/mail/pipeline/contracts/requests.ts';
import type { Call } from '#node/platform/ipc/port.ts';
import type { QuarantineMetadata } from '#node/storage/spool/quarantine-folder.ts';
import type { ReadModels } from '#projections/read-models.ts';

/** The methods now available for a recipient that overcome the cause of the quarantine. */
export type MethodFinder = (
  address: string,
  cause: QuarantineCause,
  quarantined: Pick<QuarantineMetadata, 'sender' | 'heldAtMs'>,
) => Promise<readonly Method[]>;

export function createMethodFinder(
  { webmail }: Pick<ReadModels, 'webmail'>,
  lookUp: Call<LookupRequests>,
): MethodFinder {
  return async (address, cause, quarantined) => {
    const request: FactsRequest = {
      sender: webmail.hasServers() ? quarantined.sender : null,
      claim: directClaim(null),
      zone: 'inside',
      receivedAtMs: quarantined.heldAtMs,
      recipients: [address],
      cachedRuleSets: [],
    };
    // The message keeps waiting while a certificate's revocation status is unavailable.
    const facts = await lookUp('facts', request).catch(nullIfUnavailable);
    const [recipient] = facts?.recipients ?? [];
    const clientKeysOnly = cause === 'client-key-missing';
    const keys = clientKeysOnly ? recipient?.client : recipient;
    if (recipient?.exactProfile) return keys?.certificate ? ['smime'] : [];
    const canSignIn = cause !== 'sms-impossible' || recipient?.sms === 'possible';
    const methods: Method[] = [];
    if (keys?.certificate) methods.push('smime');
    if (keys?.openPgpKey) methods.push('openpgp');
    if (!clientKeysOnly && canSignIn && recipient?.webmail?.unavailableReason === '') methods.push('webmail');
    return methods;
  };
}

function nullIfUnavailable(error: Error & { readonly code?: unknown }): null {
  if (error.code === 'unavailable') return null;
  throw error;
}
