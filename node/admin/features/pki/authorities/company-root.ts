/** Authorities below a root that is not ours, for the management. */
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { type AuthorityRequest, ISSUING_STREAM, issuingDecider } from '#domain/pki/certificates/issuing.ts';
import { addressOf } from '#node/admin/features/users/users/parse-address.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { awaitReadModels, metaOf, perform, refusal, toRefusal } from '#node/admin/server/api/service-deps.ts';
import { certificatesInFile } from '#node/formats/crypto/certificate-file.ts';
import { requestPem } from '#node/formats/crypto/x509/certificate-request.ts';
import { readIssuing } from '#node/pki/ca/own-authority.ts';
import type { AuthoritiesDeps } from './authorities-deps.ts';
import type { AuthoritiesService, WaitingRequest } from './authorities-types.ts';

const waiting = ({ authorityId, request }: AuthorityRequest): WaitingRequest => ({
  authorityId,
  pem: requestPem(fromBase64Url(request)),
});

export function companyRootMethods(
  deps: AuthoritiesDeps,
): Pick<
  AuthoritiesService,
  'requests' | 'requestForPerson' | 'requestAuthority' | 'dropRequest' | 'installAuthority'
> {
  const { authority, ledger } = deps;
  return {
    requests: async () => (await readIssuing({ ledger })).state.requests.map(waiting),
    async requestForPerson(request, by) {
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
    async requestAuthority(by) {
      const request = await authority.requestAuthority(metaOf(by)).catch((error: Error) => {
        throw toRefusal(error);
      });
      return waiting(request);
    },
    async dropRequest({ authorityId }, by) {
      const command = { type: 'DropAuthorityRequest' as const, authorityId, at: by.atMs };
      await perform(deps, issuingDecider, ISSUING_STREAM, command, by);
    },
    async installAuthority({ bytes }, by) {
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
