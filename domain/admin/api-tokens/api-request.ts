/**
 * One change that a machine asks for under an idempotency key: begun, and ended. The stream's version decides which of two
 * gateways does it (docs/development/adr/0015-idempotency-keys.md).
 *
 * Stream `api-request/<digest of token and key>`.
 */
import { accept, type Decider, type Decision, type Instant, refuse } from '#domain/kernel/decider.ts';

export const apiRequestStream = (digest: string): string => `api-request/${digest}`;

/** `refused`: the gateway said no. `interrupted`: it failed, and may have done a part. */
export type RequestOutcome = 'done' | 'refused' | 'interrupted';

interface Beginning {
  readonly procedure: string;
  /** Of procedure and input, keyed with the token: an input may hold a password. */
  readonly digest: string;
  /** Head of the log before this attempt, in decimal digits. */
  readonly position: string;
  readonly at: Instant;
}

interface Ending {
  readonly outcome: RequestOutcome;
  /** Sealed to token and key; null: not kept. */
  readonly answer: string | null;
  readonly at: Instant;
}

/** `attempt` counts from 1. */
export type ApiRequestCommand =
  | ({ readonly type: 'BeginApiRequest'; readonly attempt: number } & Beginning)
  | ({ readonly type: 'EndApiRequest'; readonly attempt: number } & Ending);

export type ApiRequestEvent =
  | ({ readonly type: 'ApiRequestBegun' } & Beginning)
  | ({ readonly type: 'ApiRequestEnded' } & Ending);

export interface ApiRequest {
  readonly attempts: number;
  /** Of the last attempt. */
  readonly begun: Beginning | null;
  readonly ended: Ending | null;
}

export const apiRequestDecider: Decider<ApiRequestCommand, ApiRequestEvent, ApiRequest, 'overtaken'> = {
  zero: { attempts: 0, begun: null, ended: null },
  decide,
  evolve: (request, event) =>
    event.type === 'ApiRequestBegun'
      ? { attempts: request.attempts + 1, begun: event, ended: null }
      : { ...request, ended: event },
  schemas: { ApiRequestBegun: 1, ApiRequestEnded: 1 },
};

function decide(command: ApiRequestCommand, request: ApiRequest): Decision<ApiRequestEvent, 'overtaken'> {
  if (command.type === 'BeginApiRequest') {
    const { procedure, digest, position, at } = command;
    if (command.attempt !== request.attempts + 1 || request.ended?.outcome === 'done')
      return refuse('overtaken');
    return accept({ type: 'ApiRequestBegun', procedure, digest, position, at });
  }
  const { outcome, answer, at } = command;
  if (command.attempt !== request.attempts || request.ended !== null) return refuse('overtaken');
  return accept({ type: 'ApiRequestEnded', outcome, answer, at });
}
