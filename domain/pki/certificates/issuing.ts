/**
 * Which of our CAs issue user certificates and server certificates, and which are waiting for their own certificate
 * from an external or company root.
 *
 * All share one stream. Creating a CA appends to it with an expected version, so two gateways cannot each create one
 * concurrently.
 */
import type { Base64Url } from '#domain/kernel/canonical-json.ts';
import { accept, type Decider, refuse, type Timed } from '#domain/kernel/decider.ts';
import { type CaPurpose, ROOT_CA_ID } from './certificate-authority.ts';

export const ISSUING_STREAM = 'issuing-authorities';

/** A CA that has a key but no certificate yet. */
export interface CaRequest {
  readonly authorityId: string;
  readonly keyId: string;
  /** PKCS#10, DER. */
  readonly request: Base64Url;
}

export type IssuingCommand = Timed<
  | { type: 'SetIssuingCa'; purpose: CaPurpose; authorityId: string }
  | ({ type: 'RequestCa' } & CaRequest)
  | { type: 'CancelCaRequest'; authorityId: string }
>;

export type IssuingEvent = Timed<
  | { type: 'IssuingAuthorityChosen'; purpose: CaPurpose; authorityId: string }
  | ({ type: 'AuthorityRequested' } & CaRequest)
  | { type: 'AuthorityRequestDropped'; authorityId: string }
>;

export interface IssuingCas {
  /** The id of the CA that issues user certificates. */
  readonly people: string;
  /** The id of the CA that issues server certificates. */
  readonly servers: string;
  /** Every CA there has been, root first. All of them keep issuing CRLs. */
  readonly known: readonly string[];
  readonly requests: readonly CaRequest[];
  /** The number of ids allocated for each purpose. */
  readonly idCounters: Readonly<Record<CaPurpose, number>>;
}

export const issuingDecider: Decider<IssuingCommand, IssuingEvent, IssuingCas, 'unknown'> = {
  initialState: {
    people: ROOT_CA_ID,
    servers: ROOT_CA_ID,
    known: [ROOT_CA_ID],
    requests: [],
    idCounters: { people: 0, servers: 0 },
  },
  schemas: { IssuingAuthorityChosen: 1, AuthorityRequested: 1, AuthorityRequestDropped: 1 },

  decide(command, issuing) {
    const { authorityId, at } = command;
    switch (command.type) {
      case 'SetIssuingCa': {
        const { purpose } = command;
        if (issuing[purpose] === authorityId) return accept();
        return accept({ type: 'IssuingAuthorityChosen', purpose, authorityId, at });
      }
      case 'RequestCa': {
        const { keyId, request } = command;
        return accept({ type: 'AuthorityRequested', authorityId, keyId, request, at });
      }
      case 'CancelCaRequest':
        if (!issuing.requests.some((request) => request.authorityId === authorityId))
          return refuse('unknown');
        return accept({ type: 'AuthorityRequestDropped', authorityId, at });
    }
  },

  evolve(issuing, event) {
    const { authorityId } = event;
    const otherRequests = issuing.requests.filter((request) => request.authorityId !== authorityId);
    switch (event.type) {
      case 'IssuingAuthorityChosen': {
        const { purpose } = event;
        const isNew = !issuing.known.includes(authorityId);
        const known = isNew ? [...issuing.known, authorityId] : issuing.known;
        // A requested CA got its number with the request.
        const wasRequested = otherRequests.length < issuing.requests.length;
        const idCounters = isNew && !wasRequested ? incrementCounter(issuing, purpose) : issuing.idCounters;
        return { ...issuing, [purpose]: authorityId, known, requests: otherRequests, idCounters };
      }
      case 'AuthorityRequested': {
        const { keyId, request } = event;
        const requests = [...otherRequests, { authorityId, keyId, request }];
        return { ...issuing, requests, idCounters: incrementCounter(issuing, 'people') };
      }
      case 'AuthorityRequestDropped':
        return { ...issuing, requests: otherRequests };
    }
  },
};

function incrementCounter({ idCounters }: IssuingCas, purpose: CaPurpose): IssuingCas['idCounters'] {
  return { ...idCounters, [purpose]: idCounters[purpose] + 1 };
}

/** The number in ids such as `people-1`. The id appears in the CRL's URL, and the number in the CA's name. */
export const nextCaNumber = ({ idCounters }: IssuingCas, purpose: CaPurpose): number =>
  idCounters[purpose] + 1;
