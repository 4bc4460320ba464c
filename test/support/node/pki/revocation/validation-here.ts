/** The logic of the `validate` process, in this process and without a network. */

import type { StatusPorts } from '#node/pki/revocation/certificate-status.ts';
import { validation } from '#node/pki/revocation/certificate-status.ts';
import type { ValidateClient } from '#node/pki/revocation/client.ts';
import { crlCache } from '#node/pki/revocation/crl-cache.ts';
import type { CrlStore } from '#node/pki/revocation/crl-store.ts';
import { issuerCache } from '#node/pki/revocation/issuer-cache.ts';
import { KnownAuthorities } from '#node/pki/revocation/known-authorities.ts';
import { ocspClient } from '#node/pki/revocation/ocsp-client.ts';
import type { FetchResult } from '#node/platform/fetch/port.ts';

const nobody = async () => ({ kind: 'failed', detail: 'no network' }) as const;

export const NO_FOLDER: CrlStore = { read: async () => null, write: async () => {} };

/** `lists`: what can be downloaded, by URL. */
export function validationHere(
  nowMs: () => number,
  lists: ReadonlyMap<string, Uint8Array> = new Map(),
): Omit<ValidateClient, 'close'> {
  const ports = statusPortsHere(lists, nowMs);
  return { ...validation(ports, issuerCache({ get: nobody }, nowMs)), revision: 1 };
}

/** The revocation sources, when only these CRLs are available. */
export function statusPortsHere(lists: ReadonlyMap<string, Uint8Array>, nowMs: () => number): StatusPorts {
  const get = async ({ url }: { readonly url: string }): Promise<FetchResult> => {
    const bytes = lists.get(url);
    return bytes ? { kind: 'ok', bytes, mediaType: 'application/pkix-crl' } : nobody();
  };
  return {
    authorities: new KnownAuthorities(),
    local: { of: () => [] },
    lists: crlCache({ get }, NO_FOLDER, nowMs),
    responders: ocspClient({ exchange: nobody }, nowMs),
    nowMs,
  };
}
