/**
 * External CAs that automatically issue our users' certificates, for one mail domain or for all, and optionally one group.
 *
 * Stream `external-issuers`. Users without an external issuer get certificates from our own CA.
 */
import { getDomain } from '#domain/formats/address/address.ts';
import { accept, type Decider, refuse, type Timed } from '#domain/kernel/decider.ts';
import { entryKey } from '#domain/users/list-entry.ts';
import { ALL_DOMAINS } from './certificate-profile.ts';

export const EXTERNAL_ISSUERS_STREAM = 'external-issuers';

/** Each has a connector in node/pki/ca/connectors/. */
export const ISSUER_PROTOCOLS = ['est', 'acme', 'scep', 'swisssign', 'digicert'] as const;

export interface ExternalIssuer extends ProtocolSettings, OrderPolicy {
  /** One of our mail domains, or `*` as the default. */
  readonly domain: string;
  readonly protocol: (typeof ISSUER_PROTOCOLS)[number];
  /** The base URL of the protocol's operations, or of the directory that lists them. HTTPS, except for SCEP. */
  readonly url: string;
  /**
   * The account with the CA. For ACME, the key identifier and MAC key of the external account binding (RFC 8555
   * §7.3.4). `password` is a sealed token that only the `keys` process can decrypt.
   */
  readonly user: { readonly name: string; readonly password: string } | null;
  /** The CAs (PEM) to trust for the server's certificate, if it is not from a public CA. */
  readonly trust: string | null;
  /** ACME only. */
  readonly account?: AcmeAccount | undefined;
  /** EST only: the gateway's TLS client identity (RFC 7030 §3.3.2). */
  readonly identity?: TlsIdentity | undefined;
}

/** Settings that only some protocols have. Any of them requires schema 2. */
export interface ProtocolSettings {
  /** The CA's identifier of the product to order. */
  readonly product?: string | undefined;
  /** The CA's identifier of the validated organisation that certificates name. */
  readonly organisationId?: string | undefined;
  /** An API key or a static SCEP challenge password, as a sealed token that only the `keys` process can decrypt. */
  readonly secret?: string | undefined;
  /** SCEP only: the hex SHA-256 of the CA's certificate. */
  readonly fingerprint?: string | undefined;
  /** SCEP only: the NDES page from which `user` gets one-time challenge passwords. */
  readonly challengeUrl?: string | undefined;
  /** SCEP only: selects the CA on a server that has several. */
  readonly caName?: string | undefined;
}

/** For whom and how often certificates are ordered. Any of these requires schema 2. */
export interface OrderPolicy {
  /** Restricts the issuer to this group's members. A domain has one issuer for each group, and one without a group. */
  readonly group?: string | undefined;
  /** The most orders in a calendar month. Unlimited if absent. */
  readonly ordersPerMonth?: number | undefined;
  /** What happens to a user's mail until the certificate arrives. The default is `internal-ca`. */
  readonly whilePending?: 'wait' | 'internal-ca' | undefined;
  /**
   * By default, every sender gets a certificate with the first signed message. Known users are those whom an operator,
   * a directory or a list names: `known-senders` waits for their first signed message, and `known-users` does not.
   */
  readonly orderFor?: 'known-senders' | 'known-users' | undefined;
  /** Whether the CA is asked to revoke a certificate when its user leaves or an operator revokes it. */
  readonly autoRevoke?: boolean | undefined;
}

const SCHEMA_2_FIELDS = [
  'product',
  'organisationId',
  'secret',
  'fingerprint',
  'challengeUrl',
  'caName',
  'group',
  'ordersPerMonth',
  'whilePending',
  'orderFor',
  'autoRevoke',
] as const satisfies readonly (keyof (ProtocolSettings & OrderPolicy))[];

/** An EST or ACME connection without an order policy. Its certificates are taken to be free of charge. */
export const isUnmetered = (issuer: ExternalIssuer): boolean =>
  SCHEMA_2_FIELDS.every((field) => issuer[field] === undefined);

type IssuerId = Pick<ExternalIssuer, 'domain' | 'group'>;

export interface TlsIdentity {
  /** The PEM chain, leaf first. */
  readonly certificate: string;
  /** The private key (PEM), as a sealed token that only the `keys` process can decrypt. */
  readonly key: string;
}

/** The gateway's account with the CA. */
export interface AcmeAccount {
  /** The contact email address given to the CA, if any. */
  readonly contact: string | null;
  /** The account's private key (JWK), as a sealed token that only the `keys` process can decrypt. */
  readonly key: string;
}

export type ExternalIssuerCommand = Timed<
  ({ type: 'SetExternalIssuer' } & ExternalIssuer) | ({ type: 'RemoveExternalIssuer' } & IssuerId)
>;

export type ExternalIssuerEvent = Timed<
  ({ type: 'ExternalIssuerSet' } & ExternalIssuer) | ({ type: 'ExternalIssuerRemoved' } & IssuerId)
>;

export type ExternalIssuers = readonly ExternalIssuer[];

const URL_CHARACTERS_MAX = 500;
const TRUST_CHARACTERS_MAX = 100_000; // A few dozen certificates.

export const externalIssuersDecider: Decider<
  ExternalIssuerCommand,
  ExternalIssuerEvent,
  ExternalIssuers,
  'unknown' | 'malformed'
> = {
  initialState: [],
  schemas: { ExternalIssuerSet: 2, ExternalIssuerRemoved: 2 },
  minSchemaVersion: (event) => (SCHEMA_2_FIELDS.some((field) => field in event) ? 2 : 1),

  decide(command, issuers) {
    const { domain, group, at } = command;
    const existing = issuers.find((candidate) => isSameIssuer(candidate, command));
    if (command.type === 'RemoveExternalIssuer') {
      if (!existing) return refuse('unknown');
      return accept({ type: 'ExternalIssuerRemoved', domain, ...(group !== undefined && { group }), at });
    }
    if (!isValidIssuer(command)) return refuse('malformed');
    const issuer = normalizeIssuer(command);
    if (existing && JSON.stringify(normalizeIssuer(existing)) === JSON.stringify(issuer)) return accept();
    return accept({ type: 'ExternalIssuerSet', ...issuer, at });
  },

  evolve(issuers, event) {
    const others = issuers.filter((candidate) => !isSameIssuer(candidate, event));
    return event.type === 'ExternalIssuerRemoved' ? others : [...others, normalizeIssuer(event)];
  },
};

function isValidIssuer({ url, trust, protocol, account, product, fingerprint }: ExternalIssuer): boolean {
  // Requests carry the password and the user's name, so HTTPS is required. SCEP encrypts them itself.
  const scheme = /^(https?):\/\/[^\s/?#@]+\/[^\s?#]*$/.exec(url)?.[1];
  const isValidUrl =
    url.length <= URL_CHARACTERS_MAX && (scheme === 'https' || (scheme === 'http' && protocol === 'scep'));
  if (!isValidUrl || (trust?.length ?? 0) > TRUST_CHARACTERS_MAX) return false;
  // Older gateways know only EST and ACME. These fields put the other protocols into schema 2.
  if (protocol !== 'est' && protocol !== 'acme' && !(product ?? fingerprint)) return false;
  return protocol === 'acme' ? account !== undefined : account === undefined;
}

/** Group names are case-insensitive. */
export const issuerId = ({ domain, group }: IssuerId): string =>
  group === undefined ? domain : `${domain}/${entryKey(group)}`;

export const isSameIssuer = (a: IssuerId, b: IssuerId): boolean => issuerId(a) === issuerId(b);

function normalizeIssuer(issuer: ExternalIssuer): ExternalIssuer {
  const { domain, protocol, url, user, trust, account, identity } = issuer;
  const present = SCHEMA_2_FIELDS.filter((field) => issuer[field] !== undefined);
  return {
    domain,
    protocol,
    url,
    user: user && { name: user.name, password: user.password },
    trust,
    ...(account && { account: { contact: account.contact, key: account.key } }),
    ...(identity && { identity: { certificate: identity.certificate, key: identity.key } }),
    ...Object.fromEntries(present.map((field) => [field, issuer[field]])),
  };
}

/** The issuers that may serve an address, by precedence: those for groups first, and its own domain before `*`. */
export function listIssuersForAddress(issuers: ExternalIssuers, address: string): ExternalIssuer[] {
  const addressDomain = getDomain(address).toLowerCase();
  // A text that sorts by precedence, and then by the group's name.
  const rank = ({ domain, group }: ExternalIssuer): string =>
    `${Number(group === undefined)}${Number(domain !== addressDomain)}${entryKey(group ?? '')}`;
  return issuers
    .filter(({ domain }) => domain === addressDomain || domain === ALL_DOMAINS)
    .sort((a, b) => (rank(a) < rank(b) ? -1 : 1));
}

/** The external issuer for a member of these groups, or null for our own CA. */
export function findIssuerForAddress(
  issuers: ExternalIssuers,
  address: string,
  groups: readonly string[] = [],
): ExternalIssuer | null {
  const isMember = (group: string): boolean =>
    groups.some((candidate) => entryKey(candidate) === entryKey(group));
  return (
    listIssuersForAddress(issuers, address).find(({ group }) => group === undefined || isMember(group)) ??
    null
  );
}

/** The issuer that a request went to or, if that was removed, another for the same server. Null if there is none. */
export function findIssuerForRequest(
  issuers: ExternalIssuers,
  address: string,
  request: { readonly issuer: string; readonly group?: string | undefined },
): ExternalIssuer | null {
  const sameServer = listIssuersForAddress(issuers, address).filter(({ url }) => url === request.issuer);
  const group = entryKey(request.group ?? '');
  return (
    sameServer.find((candidate) => entryKey(candidate.group ?? '') === group) ?? sameServer.at(-1) ?? null
  );
}
