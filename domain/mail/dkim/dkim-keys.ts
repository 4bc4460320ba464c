/**
 * The keys by which a mail domain of ours signs what leaves (DKIM): made, published in DNS by an operator, used, followed by
 * the next ones, or revoked.
 *
 * Stream `dkim/<domain>`. Keys come in pairs, RSA and Ed25519 (RFC 8463 §5), each under a selector of its own. The private
 * parts stand in their own streams, sealed like all others (key-record.ts).
 */
import type { Base64Url } from '#domain/kernel/canonical-json.ts';
import { accept, type Decider, type Decision, type Instant, refuse } from '#domain/kernel/decider.ts';

export const dkimStream = (domain: string): string => `dkim/${domain}`;

export interface DkimKey {
  readonly algorithm: 'rsa-sha256' | 'ed25519-sha256';
  /** Below `_domainkey` of the domain. */
  readonly selector: string;
  readonly keyId: string;
  /** SubjectPublicKeyInfo, DER. */
  readonly publicKey: Base64Url;
}

export type DkimCommand =
  | {
      readonly type: 'MakeDkimKeys';
      readonly name: string;
      readonly keys: readonly DkimKey[];
      readonly at: Instant;
    }
  | { readonly type: 'SignWithDkimKeys'; readonly name: string; readonly at: Instant }
  | { readonly type: 'StopDkimSigning'; readonly at: Instant }
  | { readonly type: 'RevokeDkimKeys'; readonly name: string; readonly at: Instant };

export type DkimEvent =
  | {
      readonly type: 'DkimKeysMade';
      readonly name: string;
      readonly keys: readonly DkimKey[];
      readonly at: Instant;
    }
  /** Those that signed until then are former ones. */
  | { readonly type: 'DkimSigningBegun'; readonly name: string; readonly at: Instant }
  | { readonly type: 'DkimSigningStopped'; readonly at: Instant }
  | { readonly type: 'DkimKeysRevoked'; readonly name: string; readonly at: Instant };

export type DkimRefusal = 'unknown' | 'revoked' | 'already-known' | 'malformed' | 'others-wait';

export interface DkimKeys {
  /** The selector of the first of them. */
  readonly name: string;
  readonly keys: readonly DkimKey[];
  /** `new`: not used yet. `former`: mails that they signed are still under way, so that their records stay for a while. */
  readonly status: 'new' | 'signing' | 'former' | 'revoked';
  readonly since: Instant;
}

/** In the order in which they were made. */
export type DomainDkim = readonly DkimKeys[];

/** RFC 6376 §3.1: one label of a domain name is enough for ours. */
const SELECTOR = /^[a-z0-9](?:[a-z0-9-]{0,40}[a-z0-9])?$/;

export const dkimDecider: Decider<DkimCommand, DkimEvent, DomainDkim, DkimRefusal> = {
  zero: [],
  decide,
  evolve,
  schemas: { DkimKeysMade: 1, DkimSigningBegun: 1, DkimSigningStopped: 1, DkimKeysRevoked: 1 },
};

function decide(command: DkimCommand, all: DomainDkim): Decision<DkimEvent, DkimRefusal> {
  const { at } = command;
  if (command.type === 'StopDkimSigning') {
    return all.some(({ status }) => status === 'signing')
      ? accept({ type: 'DkimSigningStopped', at })
      : accept();
  }
  const { name } = command;
  const known = all.find((item) => item.name === name);
  if (command.type === 'MakeDkimKeys') {
    const keys = command.keys.map(({ algorithm, selector, keyId, publicKey }) => ({
      algorithm,
      selector,
      keyId,
      publicKey,
    }));
    if (keys.length === 0 || !keys.every(({ selector }) => SELECTOR.test(selector)))
      return refuse('malformed');
    // Never twice: what was signed by the one must not be judged by the other (RFC 6376 §3.1).
    const used = new Set(all.flatMap((item) => item.keys.map(({ selector }) => selector)));
    if (known || keys.some(({ selector }) => used.has(selector))) return refuse('already-known');
    if (all.some(({ status }) => status === 'new')) return refuse('others-wait');
    return accept({ type: 'DkimKeysMade', name, keys, at });
  }
  if (!known) return refuse('unknown');
  if (command.type === 'RevokeDkimKeys') {
    return known.status === 'revoked' ? accept() : accept({ type: 'DkimKeysRevoked', name, at });
  }
  if (known.status === 'revoked') return refuse('revoked');
  return known.status === 'signing' ? accept() : accept({ type: 'DkimSigningBegun', name, at });
}

function evolve(all: DomainDkim, event: DkimEvent): DomainDkim {
  const { at } = event;
  const former = (item: DkimKeys): DkimKeys =>
    item.status === 'signing' ? { ...item, status: 'former', since: at } : item;
  switch (event.type) {
    case 'DkimKeysMade':
      return [...all, { name: event.name, keys: event.keys, status: 'new', since: at }];
    case 'DkimSigningBegun':
      return all.map((item) =>
        item.name === event.name ? { ...item, status: 'signing', since: at } : former(item),
      );
    case 'DkimSigningStopped':
      return all.map(former);
    case 'DkimKeysRevoked':
      return all.map((item) => (item.name === event.name ? { ...item, status: 'revoked', since: at } : item));
  }
}
