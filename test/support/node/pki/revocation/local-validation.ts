/** The logic of the `validate` process, in this process and without a network. */

import type { StatusPorts } from '#node/pki/revocation/certificate-status.ts';
import { createValidateService } from '#node/pki/revocation/certificate-status.ts';
import type { ValidateClient } from '#node/pki/revocation/client.ts';
import { createCrlCache } from '#node/pki/revocation/crl-cache.ts';
import type { CrlStore } from '#node/pki/revocation/crl-store.ts';
import { createIssuerCache } from '#node/pki/revocation/issuer-cache.ts';
import { KnownCas } from '#node/pki/revocation/known-cas.ts';
import { createOcspClient } from '#node/pki/revocation/ocsp-client.ts';
import type { FetchResult } from '#node/platform/fetch/port.ts';

const noNetwork = async () => ({ kind: 'failed', detail: 'no network' }) as const;

export const NO_FOLDER: CrlStore = { read: async () => null, write: async () => {} };

/** `lists`: what can be downloaded, by URL. */
export function localValidation(
  nowMs: () => number,
  lists: ReadonlyMap<string, Uint8Array> = new Map(),
): Omit<ValidateClient, 'close'> {
  const ports = localStatusPorts(lists, nowMs);
  return { ...createValidateService(ports, createIssuerCache({ get: noNetwork }, nowMs)), revision: 1 };
}

/** The revocation sources, when only these CRLs are available. */
export function localStatusPorts(lists: ReadonlyMap<string, Uint8Array>, nowMs: () => number): StatusPorts {
  const get = async ({ url }: { readonly url: string }): Promise<FetchResult> => {
    const bytes = lists.get(url);
    return bytes ? { kind: 'ok', bytes, mediaType: 'application/pkix-crl' } : noNetwork();
  };
  return {
    knownCas: new KnownCas(),
    local: { findByIssuer: () => [] },
    crls: createCrlCache({ get }, NO_FOLDER, nowMs),
    responders: createOcspClient({ exchange: noNetwork }, nowMs),
    nowMs,
  };
}
