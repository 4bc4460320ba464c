/** Domain key discovery: what our domains publish, and what has been discovered about others. */
import {
  type DomainKey,
  discoveredDomainDecider,
  discoveredDomainStream,
  type VerifiedStatement,
} from '#domain/pki/discovery/discovered-domain.ts';
import type { DiscoverySettings } from '#domain/pki/discovery/discovery-settings.ts';
import type { DomainPublication } from '#domain/pki/discovery/domain-publication.ts';
import { domainKeysAddress } from '#domain/users/domain-keys.ts';
import { domainOf } from '#node/admin/features/users/users/parse-address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { clockOf, perform, refusal, throwRefusal } from '#node/admin/server/api/service-deps.ts';
import { dnssecLines, documentOf, documentUrl, pointerLine } from '#node/pki/discovery/locations.ts';
import { type ChannelResult, type DomainLookup, lookUpDomain } from '#node/pki/discovery/look-up-domain.ts';
import { recordLookup } from '#node/pki/discovery/record-lookup.ts';
import { isDiscoverable, keyProblem } from '#node/pki/keyring/discovered-keys.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { type PublishDeps, publishKeys, withdrawKeys } from './publish-statement.ts';

export interface DomainStatementRow {
  readonly issuedAtMs: number;
  /** The public key that signs the domain's statements, in hex. */
  readonly signingKey: string;
  /** Empty if the domain has withdrawn its keys. */
  readonly keys: readonly {
    /** `smime/…` or `openpgp/…`. */
    readonly id: string;
    readonly technology: 'smime' | 'openpgp';
    readonly expiresAtMs: number | null;
    readonly problem: 'expired' | 'revoked' | 'distrusted' | null;
  }[];
}

export interface DomainPublicationRow extends DomainStatementRow {
  readonly domain: string;
  /** Where partners fetch `document`. */
  readonly url: string;
  readonly document: string;
  /** The zone file line that announces the document. */
  readonly httpsRecord: string;
  /** The zone file lines for publishing in a DNSSEC-signed zone. They change with the keys. */
  readonly dnssecRecords: readonly string[];
}

export interface DiscoveredDomainRow extends DomainStatementRow {
  readonly domain: string;
  readonly via: 'https' | 'dnssec';
  /** False if the settings exclude the domain. */
  readonly isCovered: boolean;
  /** A statement that the known signing key has not signed. It is not used until an operator approves it. */
  readonly pending: DomainStatementRow | null;
}

export interface DiscoveryState {
  readonly settings: DiscoverySettings;
  /** Whether this gateway runs the key server, which serves the HTTPS document. */
  readonly hasKeyServer: boolean;
  readonly published: readonly DomainPublicationRow[];
  /** Our mail domains that have never published their keys. */
  readonly unpublished: readonly string[];
  readonly discovered: readonly DiscoveredDomainRow[];
}

export interface DiscoveryFinding {
  readonly via: 'https' | 'dnssec';
  /** `current`: the statement in force. `different`: another valid one. `unvalidated`: in DNS, but without DNSSEC. */
  readonly status: 'current' | 'different' | 'none' | 'unvalidated' | 'failed';
  /** Why it failed; otherwise empty. */
  readonly detail: string;
}

export type DiscoveryService = ReturnType<typeof discoveryService>;

export function discoveryService(deps: PublishDeps & { readonly fetch: FetchPort }) {
  const { models } = deps;
  const isOurs = (domain: string): boolean => models.people.domainOf(domainKeysAddress(domain)) !== null;

  const statementRow = (
    issued: number,
    signingKey: string,
    keys: readonly DomainKey[],
  ): DomainStatementRow => ({
    issuedAtMs: issued * 1000,
    signingKey,
    keys: keys.map((key) => ({
      id: `${key.technology}/${key.fingerprint}`,
      technology: key.technology,
      expiresAtMs: key.expiresAt,
      problem: keyProblem(models, key, clockOf(deps)),
    })),
  });
  const verifiedRow = ({ issued, signer, keys }: VerifiedStatement) => statementRow(issued, signer, keys);

  function publicationOf(domain: string): DomainPublication {
    const publication = models.domainPublications.stateOf(domain);
    if (!publication) throw new AdminRefusal('unknown', 'discovery.notPublished');
    return publication;
  }

  function publicationRow(domain: string): DomainPublicationRow {
    const publication = publicationOf(domain);
    const { issued, signers, keys } = publication;
    return {
      domain,
      ...statementRow(issued, signers[0]?.publicKey ?? '', keys),
      url: documentUrl(domain),
      document: documentOf(publication),
      httpsRecord: pointerLine(domain),
      dnssecRecords: dnssecLines(domain, publication),
    };
  }

  return {
    async state(): Promise<DiscoveryState> {
      const published = models.domainPublications.byId;
      const domains = [...models.people.domains()].map(({ domain }) => domain);
      const discovered = [...models.discoveredDomains.byId].map(([domain, { accepted, pending }]) => ({
        domain,
        ...verifiedRow(accepted),
        via: accepted.via,
        isCovered: isDiscoverable(models, domainKeysAddress(domain)),
        pending: pending && verifiedRow(pending),
      }));
      return {
        settings: models.discoverySettings.settings,
        hasKeyServer: Boolean(deps.settings.publish),
        published: [...published.keys()].sort().map(publicationRow),
        unpublished: domains.filter((domain) => !published.has(domain)).sort(),
        discovered: discovered.sort((a, b) => (a.domain < b.domain ? -1 : 1)),
      };
    },
    /** Creates the domain keys if there are none. */
    async publish(request: { domain: string; newSigningKey: boolean }, by: Actor) {
      const domain = domainOf(request.domain);
      if (!isOurs(domain)) throw refusal('not-ours');
      await publishKeys(deps, domain, request.newSigningKey, by).catch(throwRefusal);
      return publicationRow(domain);
    },
    async withdraw(request: { domain: string }, by: Actor) {
      const domain = domainOf(request.domain);
      publicationOf(domain);
      await withdrawKeys(deps, domain, by).catch(throwRefusal);
      return publicationRow(domain);
    },
    /** Looks up one of our domains as a partner's gateway would. */
    async check(request: { domain: string }): Promise<DiscoveryFinding[]> {
      const domain = domainOf(request.domain);
      const { text } = publicationOf(domain);
      return findingsOf(await lookUpDomain(deps, domain), (found) => found.text === text);
    },
    /** Looks up another domain now, and records the result as a message would. */
    async lookUp(request: { domain: string }, by: Actor): Promise<DiscoveryFinding[]> {
      const domain = domainOf(request.domain);
      if (isOurs(domain)) throw refusal('already-ours');
      if (!isDiscoverable(models, domainKeysAddress(domain)))
        throw new AdminRefusal('not-allowed', 'discovery.off');
      const lookup = await lookUpDomain(deps, domain);
      await recordLookup(deps, domain, lookup, by).catch(throwRefusal);
      const { issued, signer } = models.discoveredDomains.stateOf(domain)?.accepted ?? {};
      return findingsOf(
        lookup,
        ({ statement }) => statement.issued === issued && statement.signer === signer,
      );
    },
    /** `signingKey` must be that of the pending statement, so that nobody approves a key that they have not seen. */
    async review(request: { domain: string; signingKey: string; approve: boolean }, by: Actor) {
      const type = request.approve ? 'ApproveSigner' : 'RejectSigner';
      const stream = discoveredDomainStream(domainOf(request.domain));
      await perform(deps, discoveredDomainDecider, stream, { type, signer: request.signingKey }, by);
    },
    async forget({ domain }: { domain: string }, by: Actor) {
      const stream = discoveredDomainStream(domainOf(domain));
      await perform(deps, discoveredDomainDecider, stream, { type: 'ForgetDomain' }, by);
    },
  };
}

function findingsOf(
  lookup: DomainLookup,
  isCurrent: (found: Extract<ChannelResult, { kind: 'found' }>) => boolean,
): DiscoveryFinding[] {
  return (['https', 'dnssec'] as const).map((via) => {
    const result = lookup[via];
    if (result.kind === 'found')
      return { via, status: isCurrent(result) ? 'current' : 'different', detail: '' };
    return { via, status: result.kind, detail: result.kind === 'failed' ? result.why : '' };
  });
}
