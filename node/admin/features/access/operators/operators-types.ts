/** Operators and their roles, for the management. */
import type { Role } from '#domain/admin/operators/role.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';

export interface OperatorRow {
  /** The name to sign in with; part of the stream's name. */
  readonly id: string;
  /** For display. */
  readonly name: string;
  readonly roles: readonly Role[];
  /** Custom roles, and the permissions of all of them; absent: none. */
  readonly ownRoles?: readonly string[] | undefined;
  readonly permissions?: readonly string[];
  /** The one whose mail, people and rules he sees; null: all, and the gateway itself. */
  readonly organisation: string | null;
  readonly enabled: boolean;
  /** The password was made by the machine: the next sign-in sets another before anything else. */
  readonly mustChange: boolean;
}

export interface OperatorsService {
  list(): Promise<readonly OperatorRow[]>;
  /** For sign-in: the PHC string of the password beside the row; null when there is no such operator. */
  credential(id: string): Promise<(OperatorRow & { readonly passwordHash: string }) | null>;
  create(
    request: {
      id: string;
      name: string;
      roles: readonly Role[];
      ownRoles?: readonly string[] | undefined;
      organisation?: string | undefined;
      passwordHash: string;
      mustChange: boolean;
    },
    by: Actor,
  ): Promise<void>;
  setScope(request: { id: string; organisation: string | null }, by: Actor): Promise<void>;
  /** Without `ownRoles` the custom ones stay. */
  setRoles(
    request: { id: string; roles: readonly Role[]; ownRoles?: readonly string[] | undefined },
    by: Actor,
  ): Promise<void>;
  setPassword(request: { id: string; passwordHash: string; mustChange: boolean }, by: Actor): Promise<void>;
  setEnabled(request: { id: string; enabled: boolean }, by: Actor): Promise<void>;
}

// ── Mailbox of the try-out ──────────────────────────────────────────────────────────────────────────────────────────
