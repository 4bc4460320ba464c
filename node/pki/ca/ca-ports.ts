/** The built-in CA's dependencies and settings. */

import type { KeyAlgorithm, KeysPort } from '#node/pki/keys/port.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { publicName } from '#node/platform/service-address/gateway-names.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

export interface CaPorts {
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
  readonly keys: Pick<
    KeysPort,
    'generate' | 'generateInHsm' | 'sign' | 'exportPkcs12' | 'listPkcs12' | 'loadTemporaryKey' | 'eraseCaKeys'
  >;
}

export interface CaSettings {
  readonly commonName: string;
  readonly organization: string;
  /** ISO 3166-1, `XX` where none is set. */
  readonly country: string;
  /** The HTTP URL of the CRL, included in every certificate. */
  readonly crlUrl: string;
  /** The HTTP URL of the OCSP responder, if any, included in user certificates. */
  readonly ocspUrl?: string | undefined;
  readonly rootKey: KeyAlgorithm;
  /** For the CA that issues user certificates. */
  readonly issuingKey: KeyAlgorithm;
  /** For the CA that issues the gateway's server certificates. */
  readonly serversKey: KeyAlgorithm;
  readonly userKey: KeyAlgorithm;
}

/** RSA, because every mail client of the last twenty years supports it (gpgsm and NSS). All TLS clients support P-256. */
const CA_KEYS_DEFAULT: Pick<CaSettings, 'rootKey' | 'issuingKey' | 'serversKey' | 'userKey'> = {
  rootKey: { type: 'rsa', bits: 4096 },
  issuingKey: { type: 'rsa', bits: 4096 }, // S/MIME Baseline Requirements §6.1.5, since ballot SMC017v2.
  serversKey: { type: 'ec', curve: 'P-256' },
  userKey: { type: 'rsa', bits: 3072 },
};

export function toCaSettings(settings: Settings): CaSettings {
  const { commonName, organization, country, crlUrl, ocspUrl } = settings.ca;
  return {
    ...CA_KEYS_DEFAULT,
    commonName,
    organization,
    country,
    ocspUrl,
    crlUrl: crlUrl ?? `http://${publicName(settings)}${crlPortSuffix(settings)}/crl/internal.crl`,
  };
}

const HTTP_PORT = 80;

/** The port on which this gateway serves the CRL. It is 80 behind a port forward, and by default. */
function crlPortSuffix({ web: { crl }, publish }: Settings): string {
  const port = crl?.port ?? publish?.httpPort ?? HTTP_PORT;
  return port === HTTP_PORT ? '' : `:${port}`;
}
