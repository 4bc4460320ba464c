/**
 * What all services share: the actor of a command, refusals and pagination.
 *
 * Results are sent as JSON: no bigint (positions are decimal strings), Uint8Array only where declared, and times in
 * milliseconds since the Unix epoch.
 *
 * A rejected command throws `AdminRefusal`, and an unreachable process one with the code `unavailable`. Any other error
 * is a bug.
 *
 * `Actor` is recorded in a command's events: who, why, and the request ID that makes a repeated request idempotent.
 */

import type { Message } from '#domain/kernel/text/message.ts';
import { type ParamsArgument, type RefusalText, refusalText, type TextCode } from './refusal-text.ts';

export interface Actor {
  /** `operator/<id>` or `cli`. */
  readonly actor: string;
  /** As entered by the operator; empty if none was required. */
  readonly reason: string;
  /** The request's UUID, from which event IDs are derived. */
  readonly requestId: string;
  readonly atMs: number;
}

export type RefusalCode =
  | 'unknown' // not found
  | 'already-known'
  | 'conflict' // changed concurrently
  | 'expired'
  | 'revoked'
  | 'wrong-password'
  | 'wrong-code' // from an authenticator app
  | 'guessable' // a new password is too weak
  | 'malformed' // unreadable file or text
  | 'not-exportable'
  | 'not-allowed' // rejected by a domain rule; the message says why
  | 'needs-consent' // needs four-eyes approval
  | 'needs-confirmation' // the operator must re-authenticate
  | 'ends-downgrade' // would raise the log format; only for a client that asks to keep it
  | 'rate-limited'
  | 'last-administrator'
  | 'no-such-moment' // the requested point in time is not in the event log
  | 'only-now' // not available in a past view
  | 'unavailable' // a required process is not responding
  | 'not-writable'; // the event log is not writable

/** An expected refusal. Its text is shown to the operator, so its parameters must never contain a secret. */
export class AdminRefusal<Text extends TextCode = TextCode> extends Error implements RefusalText {
  readonly code: RefusalCode;
  readonly messageCode: Message;
  constructor(code: RefusalCode, text: Text | RefusalText, ...params: ParamsArgument<Text>) {
    const { message, messageCode } = typeof text === 'string' ? refusalText(text, ...params) : text;
    super(message);
    this.name = 'AdminRefusal';
    this.code = code;
    this.messageCode = messageCode;
  }
}

export const needsConfirmationError = (): AdminRefusal =>
  new AdminRefusal('needs-confirmation', 'signIn.confirmIdentity');

export const notAvailableInPastError = (): AdminRefusal => new AdminRefusal('only-now', 'audit.presentOnly');

export interface Page<T> {
  readonly rows: readonly T[];
  readonly total: number;
}

/** `page` is 0-based. `search` is matched case-insensitively against a row's visible fields. */
export interface PageRequest {
  readonly search: string;
  readonly page: number;
  readonly pageRows: number;
  /** A row field, prefixed with `-` for descending order. If absent, the list's default order applies. */
  readonly order?: string | undefined;
}
