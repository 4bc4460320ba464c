/**
 * Withholds the trust that comes from an upload in webmail (uploaded-keys.ts) from organisations that do not share the
 * account. For them, the key is like one that arrived by email. A null `organisation` stands for the whole gateway.
 */
import { certificateStream } from '#domain/pki/certificates/certificate.ts';
import { partnerKeyStream } from '#domain/pki/keys/partner-key.ts';
import type { KnownCertificate } from './certificates.ts';
import type { KnownPartnerKey } from './partner-keys.ts';
import type { ReadModels } from './read-models.ts';

type Models = Pick<ReadModels, 'uploadedKeys' | 'organisations' | 'people'>;

export function isForeignUpload(
  { uploadedKeys, organisations, people }: Models,
  stream: string,
  organisation: string | null,
): boolean {
  const uploads = uploadedKeys.uploads(stream);
  if (uploads.length === 0 || !organisations.mayHaveIsolated()) return false;
  const isShared = (domain: string): boolean => {
    const owner = people.organisationOf(`postmaster@${domain}`);
    return owner !== null && organisation !== null && !organisations.areIsolated(owner, organisation);
  };
  return !uploads.some((domains) => domains.length > 0 && domains.every(isShared));
}

export const certificateAsSeenBy = (
  models: Models,
  known: KnownCertificate,
  organisation: string | null,
): KnownCertificate =>
  isForeignUpload(models, certificateStream(known.facts.sha256), organisation)
    ? { ...known, trust: 'by-path' }
    : known;

export const certificatesSeenBy = (
  models: ReadModels,
  address: string,
  organisation: string | null,
): KnownCertificate[] =>
  models.certificates.ofAddress(address).map((known) => certificateAsSeenBy(models, known, organisation));

export const partnerKeysSeenBy = (
  models: ReadModels,
  address: string,
  organisation: string | null,
): KnownPartnerKey[] =>
  models.partnerKeys
    .ofAddress(address)
    .map((known) =>
      isForeignUpload(models, partnerKeyStream(known.fingerprint), organisation)
        ? { ...known, status: 'untrusted' }
        : known,
    );
