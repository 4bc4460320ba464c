/**
 * Which of our CAs issue user certificates and server certificates, and which are waiting for their own certificate
 * from an external or company root.
 *
 * All share one stream. Creating a CA appends to it with an expected version, so two gateways cannot each create one
 * concurrently.
 */
import type { Base64Url } from '#domain/kernel/canonical-json.ts';
import { accept, type Decider, type Decision, type Instant, refuse } from '#domain/kernel/decider.ts';
import { type AuthorityPurpose, ROOT_AUTHORITY_ID } from './authority.ts';

export const ISSUING_STREAM = 'issuing-authorities';

/** A CA that has a key but no certificate yet. */
export interface AuthorityRequest {
  readonly authorityId: string;
  readonly keyId: string;
  /** PKCS#10, DER. */
  readonly request: Base64Url;
}

interface IssuerChoice {
  readonly purpose: AuthorityPurpose;
  readonly authorityId: string;
}

export type IssuingCommand =
  | ({ readonly type: 'ChooseIssuingAuthority'; readonly at: Instant } & IssuerChoice)
  | ({ readonly type: 'RequestAuthority'; readonly at: Instant } & AuthorityRequest)
  | { readonly type: 'DropAuthorityRequest'; readonly authorityId: string; readonly at: Instant };

export type IssuingEvent =
  | ({ readonly type: 'IssuingAuthorityChosen'; readonly at: Instant } & IssuerChoice)
  | ({ readonly type: 'AuthorityRequested'; readonly at: Instant } & AuthorityRequest)
  | { readonly type: 'AuthorityRequestDropped'; readonly authorityId: string; readonly at: Instant };

export interface IssuingAuthorities {
  readonly people: string;
  readonly servers: string;
  /** Every CA there has been, root first. All of them keep issuing CRLs. */
  readonly known: readonly string[];
  readonly requests: readonly AuthorityRequest[];
  /** The number of ids allocated for each purpose. */
  readonly numbers: Readonly<Record<AuthorityPurpose, number>>;
}

export type IssuingRefusal = 'unknown';

export const issuingDecider: Decider<IssuingCommand, IssuingEvent, IssuingAuthorities, IssuingRefusal> = {
  zero: {
    people: ROOT_AUTHORITY_ID,
    servers: ROOT_AUTHORITY_ID,
    known: [ROOT_AUTHORITY_ID],
    requests: [],
    numbers: { people: 0, servers: 0 },
  },
  decide,
  evolve,
  schemas: { IssuingAuthorityChosen: 1, AuthorityRequested: 1, AuthorityRequestDropped: 1 },
};

function decide(
  command: IssuingCommand,
  issuing: IssuingAuthorities,
): Decision<IssuingEvent, IssuingRefusal> {
  const { authorityId, at } = command;
  switch (command.type) {
    case 'ChooseIssuingAuthority': {
      const { purpose } = command;
      if (issuing[purpose] === authorityId) return accept();
      return accept({ type: 'IssuingAuthorityChosen', purpose, authorityId, at });
    }
    case 'RequestAuthority': {
      const { keyId, request } = command;
      return accept({ type: 'AuthorityRequested', authorityId, keyId, request, at });
    }
    case 'DropAuthorityRequest':
      if (!issuing.requests.some((item) => item.authorityId === authorityId)) return refuse('unknown');
      return accept({ type: 'AuthorityRequestDropped', authorityId, at });
  }
}

function evolve(issuing: IssuingAuthorities, event: IssuingEvent): IssuingAuthorities {
  const { authorityId } = event;
  const others = issuing.requests.filter((item) => item.authorityId !== authorityId);
  switch (event.type) {
    case 'IssuingAuthorityChosen': {
      const { purpose } = event;
      const isNew = !issuing.known.includes(authorityId);
      const known = isNew ? [...issuing.known, authorityId] : issuing.known;
      const numbers = counted(issuing, purpose, isNew && others.length === issuing.requests.length);
      return { ...issuing, [purpose]: authorityId, known, requests: others, numbers };
    }
    case 'AuthorityRequested': {
      const { keyId, request } = event;
      const requests = [...others, { authorityId, keyId, request }];
      return { ...issuing, requests, numbers: counted(issuing, 'people', true) };
    }
    case 'AuthorityRequestDropped':
      return { ...issuing, requests: others };
  }
}

function counted({ numbers }: IssuingAuthorities, purpose: AuthorityPurpose, isNew: boolean) {
  return isNew ? { ...numbers, [purpose]: numbers[purpose] + 1 } : numbers;
}

/** The number in ids such as `people-1`. The id appears in the CRL's URL, and the number in the CA's name. */
export const nextAuthorityNumber = ({ numbers }: IssuingAuthorities, purpose: AuthorityPurpose): number =>
  numbers[purpose] + 1;
