/** Creates the gateways' credentials for a webmail server. */
import type { WebmailServerDetails } from '#domain/partners/webmail/webmail-server.ts';
import { sealPassword } from '#node/admin/server/api/server-passwords.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import type { PairingToken } from '#node/partners/webmail/protocol/pairing-token.ts';
import { createTlsIdentity } from '#node/pki/tls/tls-identity.ts';

export async function createServerCredentials(
  { keys }: Pick<ServiceDeps, 'keys'>,
  name: string,
  { host, port, fingerprint, secret }: PairingToken,
  atMs: number,
): Promise<WebmailServerDetails> {
  const seal = (text: string): Promise<string> => sealPassword(keys, text).catch(throwRefusal);
  const { certificate, key } = await createTlsIdentity(`gateways at ${name}`, atMs);
  return { host, port, fingerprint, certificate, secret: await seal(secret), key: await seal(key) };
}
