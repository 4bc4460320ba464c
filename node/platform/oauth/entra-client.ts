/** Signs an application in at Microsoft Entra ID with the client credentials grant, by secret or by certificate. */
import { createHash, randomUUID } from 'node:crypto';
import { CloudFailure, sanitiseProviderText } from './cloud-response.ts';
import { parseEntraCredential, signAssertion } from './credentials.ts';
import type { OAuthClient } from './token-request.ts';

/** By AADSTS error code. */
const SIGN_IN_CAUSES: Readonly<Record<string, string>> = {
  7000215: "the client secret is not valid: enter the secret's value, not its ID",
  700016: 'the tenant has no application with this client ID',
  7000112: 'the application is disabled',
  90002: 'the tenant does not exist',
  900023: 'the tenant does not exist',
  700027: 'the certificate has expired, or is not registered for the application',
  700024: "the gateway's clock is wrong",
};
const SECRET_EXPIRED = '7000222';

interface EntraApplication {
  /** An origin, without a trailing slash. */
  readonly signInUrl: string;
  readonly tenant: string;
  readonly clientId: string;
  readonly scope: string;
}

function toSignInFailure(error: string, description: string): CloudFailure {
  const code = /^AADSTS(\d+)/.exec(description)?.[1] ?? '';
  if (code === SECRET_EXPIRED)
    return new CloudFailure(
      'secret-expired',
      `the client secret has expired: enter a new one (AADSTS${code})`,
    );
  const cause = SIGN_IN_CAUSES[code];
  if (cause) return new CloudFailure('sign-in', `${cause} (AADSTS${code})`);
  return new CloudFailure('sign-in', `sign-in failed: ${sanitiseProviderText(description || error)}`);
}

/** Throws `CloudFailure` if the plaintext secret is unusable. */
export function createEntraClient(
  { signInUrl, tenant, clientId, scope }: EntraApplication,
  secret: string,
): OAuthClient {
  const tokenUrl = `${signInUrl}/${tenant}/oauth2/v2.0/token`;
  const credential = parseEntraCredential(secret);
  const clientAuthentication = (nowMs: number): Record<string, string> => {
    if ('clientSecret' in credential) return { client_secret: credential.clientSecret };
    const thumbprint = createHash('sha256').update(credential.certificate.raw).digest('base64url');
    const nbf = Math.floor(nowMs / 1000);
    const claims = { aud: tokenUrl, iss: clientId, sub: clientId, jti: randomUUID(), nbf };
    return {
      client_assertion_type: 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer',
      client_assertion: signAssertion(
        credential.key,
        { alg: 'PS256', 'x5t#S256': thumbprint },
        claims,
        nowMs,
      ),
    };
  };
  return {
    tokenUrl,
    buildGrant: (nowMs) => ({
      grant_type: 'client_credentials',
      client_id: clientId,
      scope,
      ...clientAuthentication(nowMs),
    }),
    toSignInFailure,
  };
}
