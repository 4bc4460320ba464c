/**
 * What the own certification authority needs of the gateway, and how it is set up.
 */
import type { KeyAlgorithm, KeysPort } from '#node/pki/keys/port.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

export interface CaPorts {
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
  readonly keys: Pick<
    KeysPort,
    'generate' | 'generateInHsm' | 'sign' | 'exportPkcs12' | 'listPkcs12' | 'lendKey' | 'eraseAuthorityKeys'
  >;
}

export interface CaSettings {
  readonly commonName: string;
  readonly organization: string;
  /** ISO 3166-1, `XX` where none is set. */
  readonly country: string;
  /** http address where partners find the CRL; stands in every certificate. */
  readonly crlUrl: string;
  /** http address where they ask by OCSP; stands in people's certificates. Absent: nowhere. */
  readonly ocspUrl?: string | undefined;
  readonly rootKey: KeyAlgorithm;
  /** Of the authority that issues people's certificates. */
  readonly issuingKey: KeyAlgorithm;
  /** Of the one for the gateway's own servers. */
  readonly serversKey: KeyAlgorithm;
  readonly personKey: KeyAlgorithm;
}

/** RSA: what every mail program of the last twenty years reads (gpgsm and NSS). TLS clients all know P-256. */
const CA_KEYS_DEFAULT: Pick<CaSettings, 'rootKey' | 'issuingKey' | 'serversKey' | 'personKey'> = {
  rootKey: { type: 'rsa', bits: 4096 },
  issuingKey: { type: 'rsa', bits: 3072 },
  serversKey: { type: 'ec', curve: 'P-256' },
  personKey: { type: 'rsa', bits: 3072 },
};

/** How the own authority is set up, from the machine's settings. */
export function caSettingsOf(settings: Settings): CaSettings {
  const { commonName, organization, country, crlUrl, ocspUrl } = settings.ca;
  return {
    ...CA_KEYS_DEFAULT,
    commonName,
    organization,
    country,
    ocspUrl,
    crlUrl: crlUrl ?? `http://${settings.hostname}${portOf(settings)}/crl/internal.crl`,
  };
}

const HTTP_PORT = 80;

/** Where this gateway serves it itself. Behind a port forward that is port 80, as for whoever sets none. */
function portOf({ web: { crl }, publish }: Settings): string {
  const port = crl?.port ?? publish?.httpPort ?? HTTP_PORT;
  return port === HTTP_PORT ? '' : `:${port}`;
}
