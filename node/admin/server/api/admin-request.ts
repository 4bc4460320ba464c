/**
 * What all services share: the actor of a command, refusals and pages.
 *
 * Results go over the wire as JSON: no bigint (positions are decimal strings), Uint8Array only where a parameter or result is
 * declared so, and times in milliseconds since 1970.
 * A rejected command throws `AdminRefusal`, and an unreachable process `AdminRefusal('unavailable')`. Any other error is a bug.
 * `Actor` is recorded in a command's events: who, why, and the request ID that makes a repeated request record only once.
 */

export interface Actor {
  /** `operator/<id>` or `cli`. */
  readonly actor: string;
  /** As the operator gave it; empty when none was asked. */
  readonly reason: string;
  /** UUID of the request; drafts of events derive their ids from it. */
  readonly requestId: string;
  readonly atMs: number;
}

export type RefusalCode =
  | 'unknown' // no such thing
  | 'already-known'
  | 'conflict' // changed by someone else meanwhile
  | 'expired'
  | 'revoked'
  | 'wrong-password'
  | 'wrong-code' // of an authenticator app
  | 'guessable' // a new password
  | 'malformed' // unreadable file or text
  | 'not-exportable'
  | 'not-allowed' // the domain says no; the message says why
  | 'needs-consent' // another operator has to approve it first
  | 'needs-confirmation' // the operator has to prove again who they are
  | 'last-administrator'
  | 'no-such-moment' // the log does not have the moment that was asked for
  | 'only-now' // asked of a past moment: a change, or what is not in the log
  | 'unavailable' // a process that is needed does not answer
  | 'not-writable'; // the log takes no changes now

/** An expected refusal; `message` is for the operator and may name what was refused, never a secret. */
export class AdminRefusal extends Error {
  readonly code: RefusalCode;
  constructor(code: RefusalCode, message: string) {
    super(message);
    this.name = 'AdminRefusal';
    this.code = code;
  }
}

export const needsConfirmation = (): AdminRefusal =>
  new AdminRefusal(
    'needs-confirmation',
    'Confirm your identity (session.confirm, or sign in again), then repeat the call.',
  );

export interface Page<T> {
  readonly rows: readonly T[];
  readonly total: number;
}

/** `page` counts from 0; `search` is matched without case in the fields that a row shows. */
export interface PageRequest {
  readonly search: string;
  readonly page: number;
  readonly pageRows: number;
  /** A field of the rows, with `-` before it for downwards; absent: the list's own order. */
  readonly order?: string | undefined;
}
