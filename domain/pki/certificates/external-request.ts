/**
 * A user's certificate request to an external issuer: pending, answered with a certificate, or rejected.
 *
 * Stream `external-request/<address>`, with the canonical address in lower case. The request is stored because the same
 * bytes must be resent until it is answered (RFC 7030 §4.2.3).
 */
import { addressKey } from '#domain/formats/address/address.ts';
import type { Base64Url } from '#domain/kernel/canonical-json.ts';
import { accept, type Decider, type Instant, refuse, type Timed } from '#domain/kernel/decider.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';

export const externalRequestStream = (address: string): string => `external-request/${addressKey(address)}`;

export interface RequestForKey {
  readonly keyId: string;
  /** PKCS#10, DER. */
  readonly request: Base64Url;
  /** The issuer's URL. Responses apply only to that issuer. */
  readonly issuer: string;
  /** The issuer's group, if it has one. Requires schema 2. */
  readonly group?: string | undefined;
}

const UNUSABLE = 'the CA issued an unusable certificate: ';

/** The reason to record if the gateway rejects a certificate. Unlike a rejected request, it may have been charged for. */
export const formatUnusableReason = (problem: string): string => `${UNUSABLE}${problem}`;

export const isUnusable = ({ why }: { readonly why: string }): boolean => why.startsWith(UNUSABLE);

/** An approval or validation that takes longer is usually waiting for someone who is unaware of it. */
export const OVERDUE_MS = DAY_MS;

const OVERDUE = 'pending for more than a day: ';

export const formatOverdueReason = (status = 'the CA gives no reason'): string => `${OVERDUE}${status}`;

/** Whether the last attempt failed, as opposed to the issuer needing more time. */
export const hasFailed = ({ why }: { readonly why: string }): boolean =>
  why !== '' && !why.startsWith(OVERDUE);

/** Omits an absent group, which would otherwise count as a field. */
export const groupField = ({ group }: Pick<RequestForKey, 'group'>): Pick<RequestForKey, 'group'> =>
  group === undefined ? {} : { group };

/** When to retry, and the state needed to do so. */
export interface RetryState {
  /** The time of the next attempt. */
  readonly askAt: Instant;
  /** Why the attempt failed, or the status of an overdue request, for operators. Otherwise empty. */
  readonly why: string;
  /** Opaque state that is passed back to the connector on its next attempt. */
  readonly resume: string;
}

interface IssuerResponse {
  /** Hex SHA-256. */
  readonly certificate: string;
  readonly notAfter: Instant;
}

export type ExternalRequestCommand = Timed<
  /** Erased together with the user and the key. */
  | { type: 'EraseExternalRequest' }
  | ({ type: 'RequestExternally' } & RequestForKey)
  /** Defers the request. Rejected unless the current `resume` value equals `expectedResume`. */
  | ({ type: 'DeferExternalRequest'; expectedResume: string } & RetryState)
  /** `why` is the reason for the rejection, for operators. */
  | { type: 'RefuseExternalRequest'; why: string }
  | ({ type: 'CompleteExternalRequest' } & IssuerResponse)
>;

export type ExternalRequestEvent = Timed<
  | { type: 'ExternalRequestErased' }
  | ({ type: 'ExternallyRequested' } & RequestForKey)
  | ({ type: 'ExternalRequestPutOff' } & RetryState)
  | { type: 'ExternalRequestRefused'; why: string }
  | ({ type: 'ExternalRequestAnswered' } & IssuerResponse)
>;

interface SentRequest extends RequestForKey {
  /** Hex SHA-256 of the previously issued certificate that this request renews, or null. */
  readonly renews: string | null;
}

export type ExternalRequest =
  | { readonly status: 'none' }
  | ({ readonly status: 'waiting'; readonly since: Instant } & SentRequest & RetryState)
  | ({ readonly status: 'refused'; readonly why: string; readonly at: Instant } & SentRequest)
  | {
      readonly status: 'answered';
      readonly certificate: string;
      readonly notAfter: Instant;
      readonly issuer: string;
      readonly group?: string | undefined;
    };

export const externalRequestDecider: Decider<
  ExternalRequestCommand,
  ExternalRequestEvent,
  ExternalRequest,
  'none-is-waiting' | 'stale-resume-state'
> = {
  initialState: { status: 'none' },
  schemas: {
    ExternallyRequested: 2,
    ExternalRequestPutOff: 1,
    ExternalRequestRefused: 1,
    ExternalRequestAnswered: 1,
    ExternalRequestErased: 1,
  },
  minSchemaVersion: (event) => ('group' in event ? 2 : 1),

  decide(command, state) {
    const { at } = command;
    if (command.type === 'EraseExternalRequest')
      return state.status === 'none' ? accept() : accept({ type: 'ExternalRequestErased', at });
    if (command.type === 'RequestExternally') {
      const { keyId, request, issuer } = command;
      return accept({ type: 'ExternallyRequested', keyId, request, issuer, ...groupField(command), at });
    }
    if (state.status !== 'waiting') return refuse('none-is-waiting'); // Another gateway recorded the response first.
    switch (command.type) {
      case 'DeferExternalRequest': {
        const { askAt, why, resume, expectedResume } = command;
        if (state.resume !== expectedResume) return refuse('stale-resume-state'); // Advanced by, say, a message that arrived meanwhile.
        return accept({ type: 'ExternalRequestPutOff', askAt, why, resume, at });
      }
      case 'RefuseExternalRequest':
        return accept({ type: 'ExternalRequestRefused', why: command.why, at });
      case 'CompleteExternalRequest': {
        const { certificate, notAfter } = command;
        return accept({ type: 'ExternalRequestAnswered', certificate, notAfter, at });
      }
    }
  },

  evolve(state, event) {
    if (event.type === 'ExternalRequestErased') return externalRequestDecider.initialState;
    if (event.type === 'ExternallyRequested') {
      const { keyId, request, issuer, at } = event;
      const renews = lastIssuedCertificate(requestForIssuer(state, issuer));
      const sent = { keyId, request, issuer, ...groupField(event), renews };
      return { status: 'waiting', ...sent, since: at, askAt: at, why: '', resume: '' };
    }
    if (state.status !== 'waiting') return state;
    if (event.type === 'ExternalRequestAnswered') {
      const { certificate, notAfter } = event;
      return { status: 'answered', certificate, notAfter, issuer: state.issuer, ...groupField(state) };
    }
    if (event.type === 'ExternalRequestPutOff') {
      const { askAt, why, resume } = event;
      return { ...state, askAt, why, resume };
    }
    const { keyId, request, issuer, renews } = state;
    return {
      status: 'refused',
      why: event.why,
      at: event.at,
      keyId,
      request,
      issuer,
      ...groupField(state),
      renews,
    };
  },
};

/** The request as this issuer knows it: empty if it went to a different issuer. */
export function requestForIssuer(state: ExternalRequest, issuer: string): ExternalRequest {
  return state.status === 'none' || state.issuer === issuer ? state : externalRequestDecider.initialState;
}

/** Hex SHA-256 of the most recently issued certificate. */
export function lastIssuedCertificate(state: ExternalRequest): string | null {
  if (state.status === 'none') return null;
  return state.status === 'answered' ? state.certificate : state.renews;
}
