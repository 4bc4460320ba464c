/**
 * Withholds the trust that comes from an upload in webmail (uploaded-keys.ts) from organisations that do not share the
 * account. For them, the key is like one that arrived by email. A null `organisation` stands for the whole gateway.
 */
import { certificateStream } from '#domain/pki/certificates/certificate.ts';
import { partnerKeyStream } from '#domain/pki/keys/partner-key.ts';
import type { FailedLookup } from '#domain/policy/facts.ts';
import type { KnownCertificate } from './certificates.ts';
import type { KnownPartnerKey } from './partner-keys.ts';
import type { ReadModels } from './read-models.ts';

type Models = Pick<ReadModels, 'uploadedKeys' | 'organisations' | 'users'>;

/** `unattributed`: an earlier release did not record the account, and it may have been this organisation's. */
function classifyUploadTrust(
  { uploadedKeys, organisations, users }: Models,
  stream: string,
  organisation: string | null,
): 'applies' | 'foreign' | 'unattributed' {
  const uploads = uploadedKeys.listUploads(stream);
  if (uploads.length === 0 || !organisations.mayHaveIsolated()) return 'applies';
  const isShared = (domain: string): boolean => {
    const owner = users.findOrganisation(`postmaster@${domain}`);
    return owner !== null && organisation !== null && !organisations.areIsolated(owner, organisation);
  };
  if (uploads.some((domains) => domains.length > 0 && domains.every(isShared))) return 'applies';
  return uploads.some((domains) => domains.some(isShared)) ? 'unattributed' : 'foreign';
}

export const isForeignUpload = (models: Models, stream: string, organisation: string | null): boolean =>
  classifyUploadTrust(models, stream, organisation) !== 'applies';

/** Such a key is not used, but its owner must not get unencrypted mail instead. */
export function checkUnattributedUpload(
  models: ReadModels,
  address: string,
  organisation: string,
): FailedLookup | undefined {
  if (!models.organisations.mayHaveIsolated()) return undefined;
  const streams = {
    smime: models.certificates.listByAddress(address).map(({ facts }) => certificateStream(facts.sha256)),
    openpgp: models.partnerKeys
      .listByAddress(address)
      .map(({ fingerprint }) => partnerKeyStream(fingerprint)),
  };
  const methods = (['smime', 'openpgp'] as const).filter((method) =>
    streams[method].some((stream) => classifyUploadTrust(models, stream, organisation) === 'unattributed'),
  );
  if (methods.length === 0) return undefined;
  return {
    failure: 'key-lookup-failed',
    methods,
    why: 'an operator must trust or distrust the key that was uploaded in webmail',
    isKeyKnown: true,
  };
}

export const resolveCertificateForOrganisation = (
  models: Models,
  certificate: KnownCertificate,
  organisation: string | null,
): KnownCertificate =>
  isForeignUpload(models, certificateStream(certificate.facts.sha256), organisation)
    ? { ...certificate, trust: 'by-path' }
    : certificate;

export const listVisibleCertificates = (
  models: ReadModels,
  address: string,
  organisation: string | null,
): KnownCertificate[] =>
  models.certificates
    .listByAddress(address)
    .map((certificate) => resolveCertificateForOrganisation(models, certificate, organisation));

export const listVisiblePartnerKeys = (
  models: ReadModels,
  address: string,
  organisation: string | null,
): KnownPartnerKey[] =>
  models.partnerKeys
    .listByAddress(address)
    .map((key) =>
      isForeignUpload(models, partnerKeyStream(key.fingerprint), organisation)
        ? { ...key, status: 'untrusted' }
        : key,
    );
