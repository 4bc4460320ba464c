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
import { quotedText, type RefusalText, refusalText } from '#node/admin/server/api/refusal-text.ts';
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

const SETTINGS: readonly Setting[] = [
  'user',
  'secret',
  'product',
  'organisationId',
  'fingerprint',
  'challengeUrl',
  'caName',
];

export const settingLabel = (setting: Setting): RefusalText => refusalText(`issuers.setting.${setting}`);

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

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
  if (url === null)
    throw new AdminRefusal(
      'malformed',
      protocol === 'scep' ? 'issuers.invalidUrl' : 'issuers.invalidHttpsUrl',
    );
  if (trust !== null && certificatesInFile(Buffer.from(trust)).length === 0)
    throw new AdminRefusal('malformed', 'issuers.emptyCaFile');
  if (contact !== null && protocol !== 'acme')
    throw new AdminRefusal('malformed', 'issuers.contactOnlyForAcme');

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
  for (const setting of SETTINGS) {
    const label = settingLabel(setting);
    const use = connector.settings[setting];
    if (issuer[setting] && !use)
      throw new AdminRefusal('malformed', 'issuers.settingNotApplicable', { label, protocol });
    if (!issuer[setting] && use === 'required' && !mayLack.includes(setting))
      throw new AdminRefusal('malformed', 'issuers.settingRequired', { label, protocol });
  }
  const problem = connector.problemWith?.(issuer);
  if (problem) throw new AdminRefusal('malformed', quotedText(problem));
}

async function userOf(
  { user, password }: IssuerSettings,
  known: ExternalIssuer | undefined,
  seal: Seal,
): Promise<ExternalIssuer['user']> {
  if (user === null) return null;
  if (password !== undefined) return { name: user, password: await seal(password) };
  if (known?.user?.name === user) return known.user;
  throw new AdminRefusal('not-allowed', 'input.passwordMissing');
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
  if (!keyMatches(certificate, identity)) throw new AdminRefusal('malformed', 'input.certificateAndKey');
  return { certificate, key: await seal(identity.replace(CERTIFICATE, '')) };
}

function keyMatches(certificate: string, key: string): boolean {
  try {
    return new X509Certificate(certificate).checkPrivateKey(createPrivateKey(key));
  } catch {
    return false;
  }
}
