/** Manages our own CAs: the issuing CAs, the root's private key, and certificate signing requests. */

import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import type { CaPurpose } from '#domain/pki/certificates/certificate-authority.ts';
import { type CaRequest, ISSUING_STREAM, issuingDecider } from '#domain/pki/certificates/issuing.ts';
import { withApproval } from '#node/admin/features/access/approvals/require-approval.ts';
import type { ExportedFile } from '#node/admin/features/pki/certificates/certificates-types.ts';
import type { AvailabilityDeps } from '#node/admin/features/pki/key-availability/key-availability.ts';
import { parseAddressInput } from '#node/admin/features/users/users/parse-address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { refusal } from '#node/admin/server/api/decider-refusals.ts';
import { type PlainTextCode, quotedText } from '#node/admin/server/api/refusal-text.ts';
import { awaitReadModels, perform } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal, toRefusal } from '#node/admin/server/api/to-refusal.ts';
import { readCertificateFile } from '#node/formats/crypto/key-file.ts';
import { csrToPem } from '#node/formats/crypto/x509/certificate-request.ts';
import type { CertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { readIssuingCas } from '#node/pki/ca/own-ca.ts';
import type { RootKeyRefusal, RootKeyResult } from '#node/pki/ca/root-key.ts';
import { errorCode } from '#node/storage/ledger/execute.ts';
import { listAuthorities } from './ca-rows.ts';
import {
  createTrustDecisionMethods,
  listPrivateCas,
  type PrivateCa,
  type TrustDecisionDeps,
} from './other-cas.ts';

export interface KeyFileRequest {
  readonly p12: Uint8Array;
  readonly password: string;
}

export interface PendingAuthorityRequest {
  readonly authorityId: string;
  /** PKCS#10 in PEM. */
  readonly pem: string;
}

export interface AuthoritiesDeps extends AvailabilityDeps, TrustDecisionDeps {
  readonly ca: CertificateAuthority;
}

const ROOT_KEY_ERRORS: Readonly<Record<RootKeyRefusal, PlainTextCode>> = {
  unknown: 'ca.noRoot',
  'key-offline': 'ca.rootKeyRemoved',
  'key-is-here': 'ca.rootKeyPresent',
  'key-mismatch': 'ca.notRootKey',
};

const toPendingRequest = ({ authorityId, request }: CaRequest): PendingAuthorityRequest => ({
  authorityId,
  pem: csrToPem(fromBase64Url(request)),
});

export function authoritiesService(deps: AuthoritiesDeps) {
  const { ca, ledger } = deps;
  const { rootKey } = ca;

  async function completeRootKeyOperation<T>(pending: Promise<RootKeyResult<T>>): Promise<T> {
    const result = await pending.catch(throwRefusal);
    if (result.kind === 'refused') throw new AdminRefusal('not-allowed', ROOT_KEY_ERRORS[result.refusal]);
    await awaitReadModels(deps);
    return result.value;
  }

  const isRootKeyOffline = (): boolean =>
    [...deps.models.cas.listActive()].some(({ isKeyOffline }) => isKeyOffline);

  return {
    /** The root comes first. */
    list: () => listAuthorities(deps),
    private: async (): Promise<readonly PrivateCa[]> => listPrivateCas(deps),
    /**
     * Creates the next issuing CA under the root and makes it current. The first call also creates one for the other
     * purpose. Returns the IDs. Rejects with `conflict` if another gateway does this at the same time.
     */
    async createIssuing({ purpose }: { purpose: CaPurpose }, actor: Actor): Promise<readonly string[]> {
      const ids = await ca.createIssuingCa(purpose, actor).catch((error: Error) => {
        if (errorCode(error) === 'no-such-key') throw new AdminRefusal('not-allowed', 'ca.rootKeyOffline');
        throw toRefusal(error);
      });
      await awaitReadModels(deps);
      return ids;
    },
    /** Exports the root's private key as PKCS#12 without removing it. May require four-eyes approval. */
    async saveKey({ password }: { password: string }, actor: Actor): Promise<ExportedFile> {
      if (isRootKeyOffline()) throw new AdminRefusal('not-allowed', ROOT_KEY_ERRORS['key-offline']);
      const action = { kind: 'take-root-key', about: {} } as const;
      return withApproval(deps, action, actor, async () => {
        const bytes = await completeRootKeyOperation(rootKey.save(password, actor));
        return { fileName: 'root-key.p12', mediaType: 'application/x-pkcs12', bytes };
      });
    },
    /** Destroys the root's private key on all gateways. The given file must contain that key. */
    async removeKey(file: KeyFileRequest, actor: Actor) {
      await completeRootKeyOperation(rootKey.remove(file, actor));
    },
    /** Loads the offline root key into this gateway's memory until the returned time. */
    async lendKey(file: KeyFileRequest, actor: Actor): Promise<{ readonly untilMs: number }> {
      return { untilMs: await completeRootKeyOperation(rootKey.loadTemporarily(file, actor)) };
    },
    /** Pending CSRs for issuing CAs under an external root. */
    requests: async (): Promise<readonly PendingAuthorityRequest[]> =>
      (await readIssuingCas({ ledger })).state.requests.map(toPendingRequest),
    /** Creates a CSR (PKCS#10, PEM) for a user's certificate from another CA. The issued certificate is imported afterwards. */
    async requestForPerson(request: { address: string }, actor: Actor): Promise<{ readonly pem: string }> {
      const address = parseAddressInput(request.address);
      const name = deps.models.users.findEnrolled(address)?.name ?? '';
      const result = await ca.requestUserCertificate({ address, name }, actor).catch(throwRefusal);
      if (result.kind === 'refused') {
        throw refusal(result.refusal === 'not-our-domain' ? 'not-ours' : result.refusal);
      }
      await awaitReadModels(deps);
      return { pem: csrToPem(result.request) };
    },
    async requestAuthority(actor: Actor): Promise<PendingAuthorityRequest> {
      return toPendingRequest(await ca.requestCa(actor).catch(throwRefusal));
    },
    async dropRequest({ authorityId }: { authorityId: string }, actor: Actor) {
      await perform(deps, issuingDecider, ISSUING_STREAM, { type: 'CancelCaRequest', authorityId }, actor);
    },
    /** Installs the externally signed certificate and its chain, from PEM, DER or P7B. */
    async installAuthority(
      { bytes }: { bytes: Uint8Array },
      actor: Actor,
    ): Promise<{ readonly authorityId: string }> {
      const certificates = readCertificateFile(bytes);
      if (certificates.length === 0) {
        throw new AdminRefusal('malformed', 'ca.noCertificateInFile');
      }
      const result = await ca.installCa(certificates, actor).catch(throwRefusal);
      if (result.kind === 'refused') throw new AdminRefusal('not-allowed', quotedText(result.reason));
      await awaitReadModels(deps);
      return { authorityId: result.authorityId };
    },
    ...createTrustDecisionMethods(deps),
  };
}
