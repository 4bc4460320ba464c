/** Our own CAs as the admin API lists them. In field names, `list` is the CRL, and a key that is `away` is kept offline. */

import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { type CaPurpose, crlEntries } from '#domain/pki/certificates/certificate-authority.ts';
import {
  type AvailabilityDeps,
  type KeyAvailability,
  loadJudgedKeys,
} from '#node/admin/features/pki/key-availability/key-availability.ts';
import { effectiveNowMs } from '#node/admin/server/api/service-deps.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { attributeValues, type DistinguishedName } from '#node/formats/crypto/x509/distinguished-name.ts';
import { readIssuingCas } from '#node/pki/ca/own-ca.ts';

export interface CaRow {
  readonly authorityId: string;
  /** `smime/<sha256 hex>` of its certificate. */
  readonly certificate: string;
  /** Its common name. */
  readonly name: string;
  /** The issuer's common name; the CA's own for a root. */
  readonly issuer: string;
  readonly purpose: CaPurpose | 'root';
  /** The purposes for which it is the current issuing CA. */
  readonly issues: readonly CaPurpose[];
  readonly notAfterMs: number;
  readonly revoked: boolean;
  /** `away`: the private key is kept offline. */
  readonly key: 'here' | 'away';
  /** For a key in an HSM, whether gateways have it. With `lost` or `loss-accepted`, the CA can sign nothing. */
  readonly hsmKey: KeyAvailability | null;
  /** Number of currently valid certificates that it has issued. */
  readonly inUse: number;
  /** The CRL distribution point. */
  readonly listUrl: string;
  /** The current CRL; `lines` is its number of entries. */
  readonly list: { readonly number: number; readonly nextUpdateMs: number; readonly lines: number } | null;
}

export async function listAuthorities(deps: AvailabilityDeps): Promise<CaRow[]> {
  const { models, ledger } = deps;
  const { state } = await readIssuingCas({ ledger });
  const nowMs = effectiveNowMs(deps);
  const inUse = new Map<string, number>();
  for (const { authorityId, status, facts } of models.certificates.all()) {
    if (authorityId === null || status !== 'known' || facts.notAfter < nowMs) continue;
    inUse.set(authorityId, (inUse.get(authorityId) ?? 0) + 1);
  }
  const visibleAuthorities = [...models.cas.listActive()].filter(
    ({ facts }) => !models.certificates.isErased(facts.sha256),
  );
  const hsmKeys = (await loadJudgedKeys(deps)).keys.filter(({ key }) => key.facts.usage === 'authority');
  return visibleAuthorities.map((authority): CaRow => {
    const { authorityId, purpose = 'root', keyId, sha256, der, notAfter, crlUrl } = authority.facts;
    const { subject, issuer } = readCertificate(fromBase64Url(der));
    const { crl, isKeyOffline } = authority;
    return {
      authorityId,
      certificate: `smime/${sha256}`,
      name: commonName(subject),
      issuer: commonName(issuer),
      purpose,
      issues: (['people', 'servers'] as const).filter((candidate) => state[candidate] === authorityId),
      notAfterMs: notAfter,
      revoked: models.certificates.get(sha256)?.status === 'revoked',
      key: isKeyOffline ? 'away' : 'here',
      hsmKey: hsmKeys.find(({ key }) => key.facts.keyId === keyId)?.availability ?? null,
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
