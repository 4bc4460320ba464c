/**
 * Authorities of others that issue the certificates of our people by themselves, chosen for a mail domain or for all.
 *
 * Stream `external-issuers`. Who has none gets certificates from our own authority.
 */
import { accept, type Decider, type Decision, type Instant, refuse } from '#domain/kernel/decider.ts';
import { ALL_DOMAINS } from './certificate-profile.ts';

export const EXTERNAL_ISSUERS_STREAM = 'external-issuers';

export interface ExternalIssuer {
  /** A mail domain of ours, or `*` for all without one of their own. */
  readonly domain: string;
  /** RFC 7030; RFC 8555 with RFC 8823. Each protocol has a connector in node/pki/ca/connectors/. */
  readonly protocol: 'est' | 'acme';
  /** https; where the protocol's operations are, or the directory that names them. */
  readonly url: string;
  /**
   * For HTTP Basic authentication; with ACME what binds the account to a contract (RFC 8555 §7.3.4), key identifier and MAC
   * key. Null: none. `password` is a token that only `keys` opens.
   */
  readonly user: { readonly name: string; readonly password: string } | null;
  /** PEM; whom the server's certificate must be from, where that is no public authority. */
  readonly trust: string | null;
  /** With ACME only. */
  readonly account?: AcmeAccount | undefined;
  /** With EST only: who the gateway is in TLS (RFC 7030 §3.3.2). */
  readonly identity?: TlsIdentity | undefined;
}

export interface TlsIdentity {
  /** PEM, the gateway's own first. */
  readonly certificate: string;
  /** Private key (PEM), a token that only `keys` opens. */
  readonly key: string;
}

/** How the authority knows this gateway. */
export interface AcmeAccount {
  /** Mail address that the authority may write to; null: it is given none. */
  readonly contact: string | null;
  /** The account's private key (JWK), a token that only `keys` opens. */
  readonly key: string;
}

export type ExternalIssuerCommand =
  | ({ readonly type: 'SetExternalIssuer'; readonly at: Instant } & ExternalIssuer)
  | { readonly type: 'RemoveExternalIssuer'; readonly domain: string; readonly at: Instant };

export type ExternalIssuerEvent =
  | ({ readonly type: 'ExternalIssuerSet'; readonly at: Instant } & ExternalIssuer)
  | { readonly type: 'ExternalIssuerRemoved'; readonly domain: string; readonly at: Instant };

export type ExternalIssuerRefusal = 'unknown' | 'malformed';

export type ExternalIssuers = readonly ExternalIssuer[];

const URL_CHARACTERS_MAX = 500;
const TRUST_CHARACTERS_MAX = 100_000; // Some dozen certificates.

export const externalIssuersDecider: Decider<
  ExternalIssuerCommand,
  ExternalIssuerEvent,
  ExternalIssuers,
  ExternalIssuerRefusal
> = {
  zero: [],
  decide,
  evolve,
  schemas: { ExternalIssuerSet: 1, ExternalIssuerRemoved: 1 },
};

function decide(
  command: ExternalIssuerCommand,
  issuers: ExternalIssuers,
): Decision<ExternalIssuerEvent, ExternalIssuerRefusal> {
  const { domain, at } = command;
  const known = issuers.find((item) => item.domain === domain);
  if (command.type === 'RemoveExternalIssuer') {
    return known ? accept({ type: 'ExternalIssuerRemoved', domain, at }) : refuse('unknown');
  }
  const { url, trust, protocol, account } = command;
  // The password and the person's name go there: never in clear.
  const isAddress = url.length <= URL_CHARACTERS_MAX && /^https:\/\/[^\s/?#@]+\/[^\s?#]*$/.test(url);
  if (!isAddress || (trust?.length ?? 0) > TRUST_CHARACTERS_MAX) return refuse('malformed');
  if ((protocol === 'acme') !== (account !== undefined)) return refuse('malformed');
  const issuer = issuerOf(command);
  if (known && JSON.stringify(issuerOf(known)) === JSON.stringify(issuer)) return accept();
  return accept({ type: 'ExternalIssuerSet', ...issuer, at });
}

function evolve(issuers: ExternalIssuers, event: ExternalIssuerEvent): ExternalIssuers {
  const others = issuers.filter(({ domain }) => domain !== event.domain);
  return event.type === 'ExternalIssuerRemoved' ? others : [...others, issuerOf(event)];
}

function issuerOf({ domain, protocol, url, user, trust, account, identity }: ExternalIssuer): ExternalIssuer {
  return {
    domain,
    protocol,
    url,
    user: user && { name: user.name, password: user.password },
    trust,
    ...(account && { account: { contact: account.contact, key: account.key } }),
    ...(identity && { identity: { certificate: identity.certificate, key: identity.key } }),
  };
}

/** Who issues for this address; null: our own authority. */
export function issuerOfAddress(issuers: ExternalIssuers, address: string): ExternalIssuer | null {
  const domain = address.slice(address.lastIndexOf('@') + 1).toLowerCase();
  const of = (name: string) => issuers.find((item) => item.domain === name);
  return of(domain) ?? of(ALL_DOMAINS) ?? null;
}
