/** Converts an operator's input for an external CA to its stored form. Secrets are encrypted by `keys`. */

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
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import { readCertificateFile } from '#node/formats/crypto/key-file.ts';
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

const CERTIFICATE_PEM = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/** `optionalSettings` names required settings that may be missing. */
export async function buildIssuer(
  { models, keys }: Pick<ServiceDeps, 'models' | 'keys'>,
  input: IssuerSettings,
  optionalSettings: readonly Setting[] = [],
): Promise<ExternalIssuer> {
  const { domain, group, protocol, trust, contact, password, product, organisationId, challengeUrl, caName } =
    input;
  const connector = CONNECTORS[protocol];
  const url = connector.normalizeUrl(input.url);
  if (url === null)
    throw new AdminRefusal(
      'malformed',
      protocol === 'scep' ? 'issuers.invalidUrl' : 'issuers.invalidHttpsUrl',
    );
  if (trust !== null && readCertificateFile(Buffer.from(trust)).length === 0)
    throw new AdminRefusal('malformed', 'issuers.emptyCaFile');
  if (contact !== null && protocol !== 'acme')
    throw new AdminRefusal('malformed', 'issuers.contactOnlyForAcme');

  // Reuse a secret only for the servers it was entered for, so that it never leaks to another.
  const existing = models.externalIssuing.issuers.find(
    (candidate) =>
      isSameIssuer(candidate, input) &&
      candidate.protocol === protocol &&
      candidate.url === url &&
      candidate.challengeUrl === challengeUrl,
  );
  const seal: Seal = (secret) => sealPassword(keys, secret).catch(throwRefusal);
  const hasSecret = input.user === null && connector.settings.secret !== undefined;
  const resolveSecret = async () => (password === undefined ? existing?.secret : await seal(password));
  const issuer: ExternalIssuer = {
    domain,
    group,
    protocol,
    url,
    trust,
    product,
    organisationId,
    challengeUrl,
    caName,
    fingerprint: input.fingerprint?.replace(/[\s:]/g, '').toLowerCase(),
    user: await buildUser(input, existing, seal),
    secret: hasSecret ? await resolveSecret() : undefined,
    account: protocol === 'acme' ? await buildAcmeAccount(input, existing, seal) : undefined,
    identity: protocol === 'est' ? await buildTlsIdentity(input, existing, seal) : undefined,
  };
  checkSettings(issuer, optionalSettings);
  return issuer;
}

function checkSettings(issuer: ExternalIssuer, optionalSettings: readonly Setting[]): void {
  const { protocol } = issuer;
  const connector = CONNECTORS[protocol];
  for (const setting of SETTINGS) {
    const label = settingLabel(setting);
    const requirement = connector.settings[setting];
    if (issuer[setting] && !requirement)
      throw new AdminRefusal('malformed', 'issuers.settingNotApplicable', { label, protocol });
    if (!issuer[setting] && requirement === 'required' && !optionalSettings.includes(setting))
      throw new AdminRefusal('malformed', 'issuers.settingRequired', { label, protocol });
  }
  const problem = connector.validateSettings?.(issuer);
  if (problem) throw new AdminRefusal('malformed', quotedText(problem));
}

async function buildUser(
  { user, password }: IssuerSettings,
  existing: ExternalIssuer | undefined,
  seal: Seal,
): Promise<ExternalIssuer['user']> {
  if (user === null) return null;
  if (password !== undefined) return { name: user, password: await seal(password) };
  if (existing?.user?.name === user) return existing.user;
  throw new AdminRefusal('not-allowed', 'input.passwordMissing');
}

/** Keeps the account key, because pending orders belong to it. */
async function buildAcmeAccount(
  { contact }: IssuerSettings,
  existing: ExternalIssuer | undefined,
  seal: Seal,
): Promise<AcmeAccount> {
  if (existing?.account) return { ...existing.account, contact };
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  return { contact, key: await seal(JSON.stringify(privateKey.export({ format: 'jwk' }))) };
}

async function buildTlsIdentity(
  { identity }: IssuerSettings,
  existing: ExternalIssuer | undefined,
  seal: Seal,
): Promise<TlsIdentity | undefined> {
  if (identity === undefined) return existing?.identity;
  if (identity === null) return undefined;
  const certificate = (identity.match(CERTIFICATE_PEM) ?? []).join('\n');
  if (!keyMatches(certificate, identity)) throw new AdminRefusal('malformed', 'input.certificateAndKey');
  return { certificate, key: await seal(identity.replace(CERTIFICATE_PEM, '')) };
}

function keyMatches(certificate: string, key: string): boolean {
  try {
    return new X509Certificate(certificate).checkPrivateKey(createPrivateKey(key));
  } catch {
    return false;
  }
}
