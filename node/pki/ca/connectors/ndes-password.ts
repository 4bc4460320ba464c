/** One-time SCEP challenge passwords from the `mscep_admin` page of Microsoft's Network Device Enrollment Service (NDES). */

import type { ExternalIssuer } from '#domain/pki/certificates/external-issuers.ts';
import { basicAuthHeader } from '#node/pki/keys/basic-auth.ts';
import type { ConnectorPorts } from './connector.ts';
import { IssuerError, send } from './session.ts';

/** Each call occupies one slot in the server's password cache until the password is used or expires. */
export async function fetchNdesPassword(
  ports: ConnectorPorts,
  issuer: ExternalIssuer,
  url: string,
): Promise<string> {
  const headers = await basicAuthHeader(ports.keys, issuer.user);
  const response = await send(ports, issuer, { method: 'GET', url, headers });
  const failure = (reason: string): IssuerError =>
    new IssuerError('failed', `no one-time password from NDES: ${reason}`);
  if (response.status === 401) {
    const allowsBasic = response.headers['www-authenticate']?.some((value) => /\bbasic\b/i.test(value));
    throw failure(
      allowsBasic ? 'wrong user name or password' : 'enable Basic authentication for mscep_admin in IIS',
    );
  }
  if (response.status !== 200) throw failure(`HTTP status ${response.status}`);
  const bytes = Buffer.from(response.bytes);
  const page = bytes.toString(bytes.includes(0) ? 'utf16le' : 'utf8');
  // The page is localised. In every language the password is bold, like the thumbprint, which has spaces.
  const password = [...page.matchAll(/<b>\s*([0-9a-f]{8,})\s*<\/b>/gi)].at(-1)?.[1];
  if (password) return password;
  if (/password cache is full/i.test(page)) throw failure('its password cache is full');
  if (/sufficient permission/i.test(page))
    throw failure('the user may not enrol with the certificate template');
  throw failure('the page shows none');
}
