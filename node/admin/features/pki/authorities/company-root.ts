/** Authorities below a root that is not ours, for the management. */
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { type AuthorityRequest, ISSUING_STREAM, issuingDecider } from '#domain/pki/certificates/issuing.ts';
import { addressOf } from '#node/admin/features/users/users/parse-address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { awaitReadModels, metaOf, perform, refusal, toRefusal } from '#node/admin/server/api/service-deps.ts';
import { certificatesInFile } from '#node/formats/crypto/certificate-file.ts';
import { requestPem } from '#node/formats/crypto/x509/certificate-request.ts';
import { readIssuing } from '#node/pki/ca/own-authority.ts';
import type { AuthoritiesDeps } from './authorities-deps.ts';
import type { WaitingRequest } from './authorities-types.ts';

const waiting = ({ authorityId, request }: AuthorityRequest): WaitingRequest => ({
  authorityId,
  pem: requestPem(fromBase64Url(request)),
});

export function companyRootMethods(deps: AuthoritiesDeps) {
  const { authority, ledger } = deps;
  return {
    /** Requests for authorities below somebody else's root that wait for an answer. */
    requests: async (): Promise<readonly WaitingRequest[]> =>
      (await readIssuing({ ledger })).state.requests.map(waiting),
    /** A request (PKCS#10, PEM) for a person's certificate by another authority; its answer is imported. */
    async requestForPerson(request: { address: string }, by: Actor): Promise<{ readonly pem: string }> {
      const address = addressOf(request.address);
      const name = deps.models.people.person(address)?.name ?? '';
      const done = await authority.requestForPerson({ address, name }, metaOf(by)).catch((error: Error) => {
        throw toRefusal(error);
      });
      if (done.kind === 'refused') {
        throw refusal(done.refusal === 'not-our-domain' ? 'not-ours' : done.refusal);
      }
      await awaitReadModels(deps);
      return { pem: requestPem(done.request) };
    },
    async requestAuthority(by: Actor): Promise<WaitingRequest> {
      const request = await authority.requestAuthority(metaOf(by)).catch((error: Error) => {
        throw toRefusal(error);
      });
      return waiting(request);
    },
    async dropRequest({ authorityId }: { authorityId: string }, by: Actor) {
      const command = { type: 'DropAuthorityRequest' as const, authorityId, at: by.atMs };
      await perform(deps, issuingDecider, ISSUING_STREAM, command, by);
    },
    /** The certificate that somebody else signed, with those above it: PEM, DER or P7B. */
    async installAuthority(
      { bytes }: { bytes: Uint8Array },
      by: Actor,
    ): Promise<{ readonly authorityId: string }> {
      const certificates = certificatesInFile(bytes);
      if (certificates.length === 0) {
        throw new AdminRefusal('malformed', 'There is no certificate in this file.');
      }
      const result = await authority.installAuthority(certificates, metaOf(by)).catch((error: Error) => {
        throw toRefusal(error);
      });
      if (result.kind === 'refused') throw new AdminRefusal('not-allowed', result.why);
      await awaitReadModels(deps);
      return { authorityId: result.authorityId };
    },
  };
}
