/** The roles that the company has made itself, with their permissions. */

import { ownRoleDecider } from '#domain/admin/operators/own-role.ts';
import { CategoryProjection } from './folds.ts';

type Roles = ReadonlyMap<string, readonly string[]>;

export class OwnRolesProjection extends CategoryProjection<readonly string[] | null> {
  constructor() {
    super('role', ownRoleDecider);
  }

  get all(): Roles {
    return this.rows;
  }

  /** Of all these roles together. */
  permissionsOf(names: readonly string[]): string[] {
    return [...new Set(names.flatMap((name) => this.rows.get(name) ?? []))];
  }
}
