/** The context that every procedure receives with its input. */

import type { DescribedDisclosure } from '#domain/admin/audit/disclosure.ts';
import type { Role } from '#domain/admin/operators/role.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { AccessRules } from './access-rules.ts';
import type { Actor } from './admin-request.ts';
import type { Area } from './procedure-meta.ts';

/** The caller of a procedure. */
export interface Caller {
  /** As recorded in events: `operator/<id>` or `cli`. */
  readonly actor: string;
  readonly name: string;
  /** For `cli`, the system user that the command reports. */
  readonly systemUser?: string;
  readonly roles: readonly Role[];
  /** The names of the caller's custom roles. */
  readonly ownRoles?: readonly string[] | undefined;
  /** The procedures that the caller's roles and organisation allow. */
  readonly procedures: ReadonlySet<string>;
  /** The areas that the caller's roles may change, for procedures that serve several. A token's scope does not narrow them. */
  readonly areas: ReadonlySet<Area>;
  /** The organisation that the caller is restricted to; null for all of them and the gateway itself. */
  readonly organisation: string | null;
  /** The caller must change their password before doing anything else. */
  readonly mustChangePassword: boolean;
  /** The caller must set up 2FA before doing anything else. */
  readonly mustSetUpFactor?: boolean;
  /** Absent for the command line and for API tokens. */
  readonly session?: {
    readonly id: string;
    /** Whether the operator authenticated within the last few minutes. */
    readonly isRecent: boolean;
    /** Whether the policy requires that for procedures declared as `dangerous`. */
    readonly requiresReauthentication: boolean;
  };
}

/** node/admin/server/services.ts adds the service of each feature. */
export interface AdminServices {
  /** Records that a secret or an export was disclosed. If it rejects, the response is not sent. */
  readonly disclose: (disclosure: DescribedDisclosure, actor: Actor) => Promise<void>;
}

export interface AdminContext {
  readonly services: AdminServices;
  readonly access: AccessRules;
  readonly log: Log;
  /** For a change, the request IDs of its events, which go into its log line. */
  readonly requestIds?: string[];
  /** Null before sign-in. */
  readonly caller: Caller | null;
  /** The client's address. */
  readonly address: string;
  /** The point in time that the request asks about, as written. */
  readonly at?: string | undefined;
  /** The client wants to ask the operator before the log format is raised. */
  readonly keepsLogFormat?: boolean;
  readonly token: string | null;
  /** Counts the call, and throws if it exceeds the rate limit. Absent on the local socket, and where it is already counted. */
  readonly countCall?: (procedure: { name: string; expensive?: true | undefined }) => void;
  /** Runs a change and, if it succeeds, tells the client which gateways lack it. Absent in a nested call. */
  readonly confirmChange?: <Result extends { readonly ok: boolean }>(
    run: () => Promise<Result>,
  ) => Promise<Result>;
  /** The context of the same request for another caller, limited to that caller's organisation. */
  forCaller(caller: Caller): AdminContext;
  /** Sets the response's session cookie; null removes it. */
  setToken(token: string | null): void;
}
