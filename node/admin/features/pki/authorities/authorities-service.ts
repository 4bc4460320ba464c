/** Our own certification authorities, from the read models and the log. */
import { AdminRefusal, type Actor } from '#node/admin/server/api/admin-request.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { attributeValues, type DistinguishedName } from '#node/formats/crypto/x509/distinguished-name.ts';
import { awaitReadModels, clockOf, metaOf, toRefusal, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { companyRootMethods } from './company-root.ts';
import { crlEntries, type AuthorityPurpose } from '#domain/pki/certificates/authority.ts';
import { errorCode } from '#node/storage/ledger/execute.ts';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { readIssuing } from '#node/pki/ca/own-authority.ts';
import { rootKeyMethods } from './root-key.ts';
import { type AuthoritiesDeps } from './authorities-deps.ts';
import { type AuthorityRow } from './authorities-types.ts';
import { undecidedMethods } from './undecided-authorities.ts';

export type AuthoritiesService = ReturnType<typeof authoritiesService>;

export function authoritiesService(deps: AuthoritiesDeps) {
  return {
    /** The root first. */
    list: () => listAuthorities(deps),
    /**
     * Makes the next authority below the root; it issues from now on, and the first time one for the other purpose comes
     * along. Gives the ids. `conflict` when another gateway does so at the same time.
     */
    async createIssuing({ purpose }: { purpose: AuthorityPurpose }, by: Actor): Promise<readonly string[]> {
      const made = await deps.authority.createIssuing(purpose, metaOf(by)).catch((error: Error) => {
        throw errorCode(error) === 'no-such-key' ? rootKeyAway() : toRefusal(error);
      });
      await awaitReadModels(deps);
      return made;
    },
    ...rootKeyMethods(deps),
    ...companyRootMethods(deps),
    ...undecidedMethods(deps),
  };
}

const rootKeyAway = (): AdminRefusal =>
  new AdminRefusal('not-allowed', "The root's private key is in your safe. Bring it back for an hour first.");

async function listAuthorities(deps: ServiceDeps): Promise<AuthorityRow[]> {
  const { models, ledger } = deps;
  const { state } = await readIssuing({ ledger });
  const nowMs = clockOf(deps);
  const inUse = new Map<string, number>();
  for (const { authorityId, status, facts } of models.certificates.all()) {
    if (authorityId === null || status !== 'known' || facts.notAfter < nowMs) continue;
    inUse.set(authorityId, (inUse.get(authorityId) ?? 0) + 1);
  }
  return [...models.authorities.authorities()].map((authority): AuthorityRow => {
    const { authorityId, purpose = 'root', sha256, der, notAfter, crlUrl } = authority.facts;
    const { subject, issuer } = readCertificate(fromBase64Url(der));
    const { crl, keyIsAway } = authority;
    return {
      authorityId,
      certificate: `smime/${sha256}`,
      name: commonName(subject),
      issuer: commonName(issuer),
      purpose,
      issues: (['people', 'servers'] as const).filter((item) => state[item] === authorityId),
      notAfterMs: notAfter,
      revoked: models.certificates.get(sha256)?.status === 'revoked',
      key: keyIsAway ? 'away' : 'here',
      inUse: inUse.get(authorityId) ?? 0,
      listUrl: crlUrl,
      list: crl && {
        number: crl.number,
        nextUpdateMs: crl.nextUpdate,
        lines: crlEntries(authority, crl.thisUpdate).length,
      },
    };
  });
}

const commonName = (name: DistinguishedName): string => attributeValues(name, OID.commonName)[0] ?? '';
