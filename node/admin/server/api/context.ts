/** The context that every procedure receives with its input. */

import type { Disclosure } from '#domain/admin/audit/disclosure.ts';
import type { Role } from '#domain/admin/operators/role.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { AccessRules } from './access-rules.ts';
import type { Actor } from './admin-request.ts';

/** Who calls a procedure. */
export interface Caller {
  /** As it goes into events: `operator/<id>` or `cli`. */
  readonly actor: string;
  readonly name: string;
  /** Of `cli`: the user of the machine, as the command says it. */
  readonly systemUser?: string;
  readonly roles: readonly Role[];
  readonly ownRoles?: readonly string[] | undefined;
  /** All that he may call: what his roles allow within his organisation. */
  readonly procedures: ReadonlySet<string>;
  /** The one that he sees and changes; null: all, and the gateway itself. */
  readonly organisation: string | null;
  /** Nothing but a new password may be set. */
  readonly mustChange: boolean;
  /** Nothing but a second factor may be set up. */
  readonly mustSetUpFactor?: boolean;
  /** Absent for the command line and for API tokens. */
  readonly session?: {
    readonly id: string;
    /** The operator has proven who they are within the last minutes. */
    readonly isRecent: boolean;
    /** The policy asks for that before procedures declared as `dangerous`. */
    readonly confirmsDangerous: boolean;
  };
}

/** node/admin/server/services.ts adds the service of each feature. */
export interface AdminServices {
  /** Records that a secret or an export was disclosed. If it rejects, the response is not sent. */
  readonly disclose: (disclosure: Omit<Disclosure, 'at'>, by: Actor) => Promise<void>;
}

export interface AdminContext {
  readonly services: AdminServices;
  readonly access: AccessRules;
  readonly log: Log;
  /** Of a change: the ids that its events are recorded under, for its line in the operators' log. */
  readonly requestIds?: string[];
  /** Null before sign-in. */
  readonly caller: Caller | null;
  readonly address: string;
  /** The past moment that the request asks about, as it was written. */
  readonly at?: string | undefined;
  readonly token: string | null;
  /** Sets (or with null removes) the session cookie of the answer. */
  setToken(token: string | null): void;
}
