/** Domain key discovery: the keys that our domains publish, and those discovered for other domains. */
import {
  type DomainKey,
  discoveredDomainDecider,
  discoveredDomainStream,
  type VerifiedStatement,
} from '#domain/pki/discovery/discovered-domain.ts';
import type { DiscoverySettings } from '#domain/pki/discovery/discovery-settings.ts';
import type { DomainPublication } from '#domain/pki/discovery/domain-publication.ts';
import { domainKeysAddress } from '#domain/users/domain-keys.ts';
import { parseDomainInput } from '#node/admin/features/users/users/parse-address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { refusal } from '#node/admin/server/api/decider-refusals.ts';
import { effectiveNowMs, perform } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import {
  documentUrl,
  formatDnssecLines,
  formatKeyDocument,
  formatPointerLine,
} from '#node/pki/discovery/locations.ts';
import { type ChannelResult, type DomainLookup, lookUpDomain } from '#node/pki/discovery/look-up-domain.ts';
import { recordLookup } from '#node/pki/discovery/record-lookup.ts';
import { checkDomainKey, isDiscoverable } from '#node/pki/keyring/discovered-keys.ts';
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
  /** `current`: the active statement. `different`: another valid one. `unvalidated`: in DNS, but without DNSSEC. */
  readonly status: 'current' | 'different' | 'none' | 'unvalidated' | 'failed';
  /** Why it failed; otherwise empty. */
  readonly detail: string;
}

export type DiscoveryService = ReturnType<typeof discoveryService>;

export function discoveryService(deps: PublishDeps & { readonly fetch: FetchPort }) {
  const { models } = deps;
  const isInternalDomain = (domain: string): boolean =>
    models.users.findDomain(domainKeysAddress(domain)) !== null;

  const toStatementRow = (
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
      problem: checkDomainKey(models, key, effectiveNowMs(deps)),
    })),
  });
  const toVerifiedRow = ({ issued, signer, keys }: VerifiedStatement) => toStatementRow(issued, signer, keys);

  function requirePublication(domain: string): DomainPublication {
    const publication = models.domainPublications.getState(domain);
    if (!publication) throw new AdminRefusal('unknown', 'discovery.notPublished');
    return publication;
  }

  function toPublicationRow(domain: string): DomainPublicationRow {
    const publication = requirePublication(domain);
    const { issued, signers, keys } = publication;
    return {
      domain,
      ...toStatementRow(issued, signers[0]?.publicKey ?? '', keys),
      url: documentUrl(domain),
      document: formatKeyDocument(publication),
      httpsRecord: formatPointerLine(domain),
      dnssecRecords: formatDnssecLines(domain, publication),
    };
  }

  return {
    async state(): Promise<DiscoveryState> {
      const published = models.domainPublications.byId;
      const domains = [...models.users.domains()].map(({ domain }) => domain);
      const discovered = [...models.discoveredDomains.byId].map(([domain, { accepted, pending }]) => ({
        domain,
        ...toVerifiedRow(accepted),
        via: accepted.via,
        isCovered: isDiscoverable(models, domainKeysAddress(domain)),
        pending: pending && toVerifiedRow(pending),
      }));
      return {
        settings: models.discoverySettings.settings,
        hasKeyServer: Boolean(deps.settings.publish),
        published: [...published.keys()].sort().map(toPublicationRow),
        unpublished: domains.filter((domain) => !published.has(domain)).sort(),
        discovered: discovered.sort((a, b) => (a.domain < b.domain ? -1 : 1)),
      };
    },
    /** Creates the domain keys if there are none. */
    async publish(request: { domain: string; newSigningKey: boolean }, actor: Actor) {
      const domain = parseDomainInput(request.domain);
      if (!isInternalDomain(domain)) throw refusal('not-ours');
      await publishKeys(deps, domain, actor, { newSigningKey: request.newSigningKey }).catch(throwRefusal);
      return toPublicationRow(domain);
    },
    async withdraw(request: { domain: string }, actor: Actor) {
      const domain = parseDomainInput(request.domain);
      requirePublication(domain);
      await withdrawKeys(deps, domain, actor).catch(throwRefusal);
      return toPublicationRow(domain);
    },
    /** Looks up one of our domains as a partner's gateway would. */
    async check(request: { domain: string }): Promise<DiscoveryFinding[]> {
      const domain = parseDomainInput(request.domain);
      const { text } = requirePublication(domain);
      return toFindings(await lookUpDomain(deps, domain), (result) => result.text === text);
    },
    /** Looks up another domain now, and records the result as a message would. */
    async lookUp(request: { domain: string }, actor: Actor): Promise<DiscoveryFinding[]> {
      const domain = parseDomainInput(request.domain);
      if (isInternalDomain(domain)) throw refusal('already-ours');
      if (!isDiscoverable(models, domainKeysAddress(domain)))
        throw new AdminRefusal('not-allowed', 'discovery.off');
      const lookup = await lookUpDomain(deps, domain);
      await recordLookup(deps, domain, lookup, actor).catch(throwRefusal);
      const { issued, signer } = models.discoveredDomains.getState(domain)?.accepted ?? {};
      return toFindings(
        lookup,
        ({ statement }) => statement.issued === issued && statement.signer === signer,
      );
    },
    /** `signingKey` must be that of the pending statement, so that nobody approves a key that they have not seen. */
    async review(request: { domain: string; signingKey: string; approve: boolean }, actor: Actor) {
      const type = request.approve ? 'ApproveSigner' : 'RejectSigner';
      const stream = discoveredDomainStream(parseDomainInput(request.domain));
      await perform(deps, discoveredDomainDecider, stream, { type, signer: request.signingKey }, actor);
    },
    async forget({ domain }: { domain: string }, actor: Actor) {
      const stream = discoveredDomainStream(parseDomainInput(domain));
      await perform(deps, discoveredDomainDecider, stream, { type: 'ForgetDomain' }, actor);
    },
  };
}

function toFindings(
  lookup: DomainLookup,
  isCurrent: (result: Extract<ChannelResult, { kind: 'found' }>) => boolean,
): DiscoveryFinding[] {
  return (['https', 'dnssec'] as const).map((via) => {
    const result = lookup[via];
    if (result.kind === 'found')
      return { via, status: isCurrent(result) ? 'current' : 'different', detail: '' };
    return { via, status: result.kind, detail: result.kind === 'failed' ? result.reason : '' };
  });
}
