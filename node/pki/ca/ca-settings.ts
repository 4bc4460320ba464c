/** How the own authority is set up, from the machine's settings. */
import type { Settings } from '#node/platform/config/settings.ts';
import { CA_KEYS_DEFAULT, type CaSettings } from './ca-ports.ts';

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
