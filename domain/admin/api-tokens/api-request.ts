/**
 * One REST API change request made under an idempotency key. The stream version decides which of two gateways executes
 * it (docs/development/adr/0015-idempotency-keys.md).
 *
 * Stream `api-request/<digest of token and key>`.
 */
import { accept, type Decider, type Instant, refuse } from '#domain/kernel/decider.ts';

export const apiRequestStream = (digest: string): string => `api-request/${digest}`;

/** `refused`: the gateway rejected the request. `interrupted`: it failed, possibly after partial changes. */
export type RequestOutcome = 'done' | 'refused' | 'interrupted';

interface RequestStart {
  readonly procedure: string;
  /** Digest of the procedure and its input, keyed with the token because the input may contain a password. */
  readonly digest: string;
  /** Head of the log before this attempt, in decimal digits. */
  readonly position: string;
  readonly at: Instant;
}

interface RequestResult {
  readonly outcome: RequestOutcome;
  /** The response, sealed with the token and key, or null if it is not stored. */
  readonly answer: string | null;
  readonly at: Instant;
}

/** `attempt` counts from 1. */
export type ApiRequestCommand =
  | ({ readonly type: 'BeginApiRequest'; readonly attempt: number } & RequestStart)
  | ({ readonly type: 'EndApiRequest'; readonly attempt: number } & RequestResult);

export type ApiRequestEvent =
  | ({ readonly type: 'ApiRequestBegun' } & RequestStart)
  | ({ readonly type: 'ApiRequestEnded' } & RequestResult);

export interface ApiRequest {
  readonly attempts: number;
  /** The start of the last attempt. */
  readonly started: RequestStart | null;
  readonly ended: RequestResult | null;
}

export const apiRequestDecider: Decider<ApiRequestCommand, ApiRequestEvent, ApiRequest, 'overtaken'> = {
  initialState: { attempts: 0, started: null, ended: null },
  schemas: { ApiRequestBegun: 1, ApiRequestEnded: 1 },

  decide(command, request) {
    if (command.type === 'BeginApiRequest') {
      const { procedure, digest, position, at } = command;
      if (command.attempt !== request.attempts + 1 || request.ended?.outcome === 'done')
        return refuse('overtaken');
      return accept({ type: 'ApiRequestBegun', procedure, digest, position, at });
    }
    const { outcome, answer, at } = command;
    if (command.attempt !== request.attempts || request.ended !== null) return refuse('overtaken');
    return accept({ type: 'ApiRequestEnded', outcome, answer, at });
  },

  evolve: (request, event) =>
    event.type === 'ApiRequestBegun'
      ? { attempts: request.attempts + 1, started: event, ended: null }
      : { ...request, ended: event },
};
