/**
 * What one of our people asks an external issuer for: the request waits, is answered with a certificate, or refused.
 *
 * Stream `external-request/<address>`, the canonical address in lower case. The request is kept, because the same octets are
 * sent again until there is an answer (RFC 7030 §4.2.3).
 */
import { addressKey } from '#domain/formats/address/address.ts';
import type { Base64Url } from '#domain/kernel/canonical-json.ts';
import { accept, type Decider, type Decision, type Instant, refuse } from '#domain/kernel/decider.ts';

export const externalRequestStream = (address: string): string => `external-request/${addressKey(address)}`;

export interface RequestForKey {
  readonly keyId: string;
  /** PKCS#10, DER. */
  readonly request: Base64Url;
  /** Who is asked: the address of its server. What it answers says nothing about another one. */
  readonly issuer: string;
}

/** When it may be asked again, and what to know then. */
export interface RetryState {
  readonly askAt: Instant;
  /** In words for operators why the issuer could not be asked; empty: it wants more time. */
  readonly why: string;
  /** Opaque state that is passed back to the connector on its next attempt. */
  readonly resume: string;
}

export type ExternalRequestCommand =
  /** With the person and the key that it is for. */
  | { readonly type: 'EraseExternalRequest'; readonly at: Instant }
  | ({ readonly type: 'RequestExternally'; readonly at: Instant } & RequestForKey)
  /** `instead`: the `resume` that it goes on from. */
  | ({
      readonly type: 'PutOffExternalRequest';
      readonly instead: string;
      readonly at: Instant;
    } & RetryState)
  | { readonly type: 'RefuseExternalRequest'; readonly why: string; readonly at: Instant }
  | {
      readonly type: 'AnswerExternalRequest';
      readonly certificate: string;
      readonly notAfter: Instant;
      readonly at: Instant;
    };

export type ExternalRequestEvent =
  | { readonly type: 'ExternalRequestErased'; readonly at: Instant }
  | ({ readonly type: 'ExternallyRequested'; readonly at: Instant } & RequestForKey)
  | ({ readonly type: 'ExternalRequestPutOff'; readonly at: Instant } & RetryState)
  | { readonly type: 'ExternalRequestRefused'; readonly why: string; readonly at: Instant }
  | {
      readonly type: 'ExternalRequestAnswered';
      /** Hex SHA-256. */
      readonly certificate: string;
      readonly notAfter: Instant;
      readonly at: Instant;
    };

interface SentRequest extends RequestForKey {
  /** The certificate that the last answer brought, hex SHA-256: this request renews it. Null: there was none. */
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
    };

export type ExternalRequestRefusal = 'none-is-waiting' | 'went-on';

export const externalRequestDecider: Decider<
  ExternalRequestCommand,
  ExternalRequestEvent,
  ExternalRequest,
  ExternalRequestRefusal
> = {
  zero: { status: 'none' },
  decide,
  evolve,
  schemas: {
    ExternallyRequested: 1,
    ExternalRequestPutOff: 1,
    ExternalRequestRefused: 1,
    ExternalRequestAnswered: 1,
    ExternalRequestErased: 1,
  },
};

function decide(
  command: ExternalRequestCommand,
  state: ExternalRequest,
): Decision<ExternalRequestEvent, ExternalRequestRefusal> {
  const { at } = command;
  if (command.type === 'EraseExternalRequest')
    return state.status === 'none' ? accept() : accept({ type: 'ExternalRequestErased', at });
  if (command.type === 'RequestExternally') {
    const { keyId, request, issuer } = command;
    return accept({ type: 'ExternallyRequested', keyId, request, issuer, at });
  }
  if (state.status !== 'waiting') return refuse('none-is-waiting'); // Another gateway had the answer first.
  switch (command.type) {
    case 'PutOffExternalRequest': {
      const { askAt, why, resume, instead } = command;
      if (state.resume !== instead) return refuse('went-on'); // By a mail that came meanwhile, for example.
      return accept({ type: 'ExternalRequestPutOff', askAt, why, resume, at });
    }
    case 'RefuseExternalRequest':
      return accept({ type: 'ExternalRequestRefused', why: command.why, at });
    case 'AnswerExternalRequest': {
      const { certificate, notAfter } = command;
      return accept({ type: 'ExternalRequestAnswered', certificate, notAfter, at });
    }
  }
}

function evolve(state: ExternalRequest, event: ExternalRequestEvent): ExternalRequest {
  if (event.type === 'ExternalRequestErased') return externalRequestDecider.zero;
  if (event.type === 'ExternallyRequested') {
    const { keyId, request, issuer, at } = event;
    const renews = certificateOf(seenBy(state, issuer));
    return { status: 'waiting', keyId, request, issuer, renews, since: at, askAt: at, why: '', resume: '' };
  }
  if (state.status !== 'waiting') return state;
  if (event.type === 'ExternalRequestAnswered') {
    const { certificate, notAfter } = event;
    return { status: 'answered', certificate, notAfter, issuer: state.issuer };
  }
  if (event.type === 'ExternalRequestPutOff') {
    const { askAt, why, resume } = event;
    return { ...state, askAt, why, resume };
  }
  const { keyId, request, issuer, renews } = state;
  return { status: 'refused', why: event.why, at: event.at, keyId, request, issuer, renews };
}

/** What this issuer knows of it: nothing where another one was asked. */
export function seenBy(state: ExternalRequest, issuer: string): ExternalRequest {
  return state.status === 'none' || state.issuer === issuer ? state : externalRequestDecider.zero;
}

/** What the last answer brought, hex SHA-256. */
export function certificateOf(state: ExternalRequest): string | null {
  if (state.status === 'none') return null;
  return state.status === 'answered' ? state.certificate : state.renews;
}
