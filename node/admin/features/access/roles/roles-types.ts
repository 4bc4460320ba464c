/** Roles that the company makes itself. */
import type { Actor } from '#node/admin/server/api/admin-request.ts';

export interface OwnRoleRow {
  readonly name: string;
  readonly permissions: readonly string[];
  /** Who has it. */
  readonly operators: readonly string[];
}

export interface RolesService {
  list(): Promise<readonly OwnRoleRow[]>;
  /** Makes or changes it; whoever has it gains and loses with the next request. */
  set(request: { name: string; permissions: readonly string[] }, by: Actor): Promise<void>;
  remove(request: { name: string }, by: Actor): Promise<void>;
}
