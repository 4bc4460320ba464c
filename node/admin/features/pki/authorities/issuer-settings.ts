/** Turns what an operator entered for an external CA into its stored form. Secrets are encrypted by `keys`. */

import { createPrivateKey, generateKeyPairSync, X509Certificate } from 'node:crypto';
import {
  type AcmeAccount,
  type ExternalIssuer,
  isSameIssuer,
  type ProtocolSettings,
  type TlsIdentity,
} from '#domain/pki/certificates/external-issuers.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { sealPassword } from '#node/admin/server/api/server-passwords.ts';
import { type ServiceDeps, throwRefusal } from '#node/admin/server/api/service-deps.ts';
import { certificatesInFile } from '#node/formats/crypto/key-file.ts';
import type { Connector } from '#node/pki/ca/connectors/connector.ts';
import { CONNECTORS } from '#node/pki/ca/connectors/connectors.ts';

export interface IssuerSettings
  extends Pick<ExternalIssuer, 'domain' | 'group' | 'protocol' | 'url' | 'trust'>,
    Omit<ProtocolSettings, 'secret'> {
  readonly user: string | null;
  /** The user's password or, without a user, the API key or challenge password. If absent, the stored one is kept. */
  readonly password?: string | undefined;
  /** ACME only. */
  readonly contact: string | null;
  /** EST only: the TLS client certificate and private key (PEM). If absent, the one stored for this server is kept. */
  readonly identity?: string | null | undefined;
}

type Setting = keyof Connector['settings'];
type Seal = (secret: string) => Promise<string>;

export const SETTING_NAMES: Readonly<Record<Setting, string>> = {
  user: 'user name',
  secret: 'API key',
  product: 'product',
  organisationId: 'organisation ID',
  fingerprint: 'CA fingerprint',
  challengeUrl: 'NDES password URL',
  caName: 'CA name',
};

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

const malformed = (text: string): AdminRefusal => new AdminRefusal('malformed', text);

/** `mayLack` names required settings that may be missing. */
export async function issuerFrom(
  { models, keys }: Pick<ServiceDeps, 'models' | 'keys'>,
  input: IssuerSettings,
  mayLack: readonly Setting[] = [],
): Promise<ExternalIssuer> {
  const { domain, group, protocol, trust, contact, password, product, organisationId, challengeUrl, caName } =
    input;
  const connector = CONNECTORS[protocol];
  const url = connector.addressOf(input.url);
  if (url === null) {
    const schemes = protocol === 'scep' ? 'http:// or https://' : 'https://';
    throw malformed(`The URL must begin with ${schemes} and must not contain a password.`);
  }
  if (trust !== null && certificatesInFile(Buffer.from(trust)).length === 0)
    throw malformed('The CA file contains no certificate.');
  if (contact !== null && protocol !== 'acme')
    throw malformed('A contact address applies only to ACME servers.');

  // Reuse a secret only for the servers it was entered for, so that it never leaks to another.
  const known = models.externalIssuing.issuers.find(
    (item) =>
      isSameIssuer(item, input) &&
      item.protocol === protocol &&
      item.url === url &&
      item.challengeUrl === challengeUrl,
  );
  const seal: Seal = (secret) => sealPassword(keys, secret).catch(throwRefusal);
  const hasSecret = input.user === null && connector.settings.secret !== undefined;
  const issuer: ExternalIssuer = {
    ...{ domain, group, protocol, url, trust, product, organisationId, challengeUrl, caName },
    fingerprint: input.fingerprint?.replace(/[\s:]/g, '').toLowerCase(),
    user: await userOf(input, known, seal),
    secret: hasSecret ? (password === undefined ? known?.secret : await seal(password)) : undefined,
    account: protocol === 'acme' ? await accountOf(input, known, seal) : undefined,
    identity: protocol === 'est' ? await identityOf(input, known, seal) : undefined,
  };
  checkSettings(issuer, mayLack);
  return issuer;
}

function checkSettings(issuer: ExternalIssuer, mayLack: readonly Setting[]): void {
  const { protocol } = issuer;
  const connector = CONNECTORS[protocol];
  for (const [setting, name] of Object.entries(SETTING_NAMES) as [Setting, string][]) {
    const use = connector.settings[setting];
    if (issuer[setting] && !use) throw malformed(`The ${name} does not apply to ${protocol}.`);
    if (!issuer[setting] && use === 'required' && !mayLack.includes(setting))
      throw malformed(`The ${name} is required for ${protocol}.`);
  }
  const problem = connector.problemWith?.(issuer);
  if (problem) throw malformed(problem);
}

async function userOf(
  { user, password }: IssuerSettings,
  known: ExternalIssuer | undefined,
  seal: Seal,
): Promise<ExternalIssuer['user']> {
  if (user === null) return null;
  if (password !== undefined) return { name: user, password: await seal(password) };
  if (known?.user?.name === user) return known.user;
  throw new AdminRefusal('not-allowed', "Enter this user's password as well.");
}

/** Keeps the account key, because pending orders belong to it. */
async function accountOf(
  { contact }: IssuerSettings,
  known: ExternalIssuer | undefined,
  seal: Seal,
): Promise<AcmeAccount> {
  if (known?.account) return { ...known.account, contact };
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  return { contact, key: await seal(JSON.stringify(privateKey.export({ format: 'jwk' }))) };
}

async function identityOf(
  { identity }: IssuerSettings,
  known: ExternalIssuer | undefined,
  seal: Seal,
): Promise<TlsIdentity | undefined> {
  if (identity === undefined) return known?.identity;
  if (identity === null) return undefined;
  const certificate = (identity.match(CERTIFICATE) ?? []).join('\n');
  if (!keyMatches(certificate, identity))
    throw malformed('The file must contain a certificate and its unencrypted private key in PEM format.');
  return { certificate, key: await seal(identity.replace(CERTIFICATE, '')) };
}

function keyMatches(certificate: string, key: string): boolean {
  try {
    return new X509Certificate(certificate).checkPrivateKey(createPrivateKey(key));
  } catch {
    return false;
  }
}
