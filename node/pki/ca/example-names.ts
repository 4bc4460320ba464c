/** Recognises the example values in a CA that was created before the gateway had a name. */

import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { attributeValues } from '#node/formats/crypto/x509/distinguished-name.ts';
import { EXAMPLE_HOSTNAME, EXAMPLE_ORGANIZATION } from '#node/platform/config/setting-defaults.ts';
import type { CaSettings } from './ca-ports.ts';

/** What a root fixes for every certificate below it. */
export type CaNames = Pick<CaSettings, 'commonName' | 'organization' | 'country' | 'crlUrl'>;

export function readCaNames({ subject }: X509Certificate, crlUrl: string): CaNames {
  const readAttribute = (type: string): string => attributeValues(subject, type)[0] ?? '';
  return {
    commonName: readAttribute(OID.commonName),
    organization: readAttribute(OID.organizationName),
    country: readAttribute(OID.countryName),
    crlUrl,
  };
}

export const isExampleUrl = (url: string): boolean => URL.parse(url)?.hostname === EXAMPLE_HOSTNAME;

/** The organisation or, failing that, the CRL URL, if it is the example. Otherwise null. */
export function findExampleName({ organization, crlUrl }: CaNames): string | null {
  if (organization === EXAMPLE_ORGANIZATION) return organization;
  return isExampleUrl(crlUrl) ? crlUrl : null;
}
