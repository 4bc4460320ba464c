/** Operators with their roles and password hashes. Only sign-in reads the hashes. */

import { type Operator, operatorDecider } from '#domain/admin/operators/operator.ts';
import { customRoleDecider } from '#domain/admin/operators/role.ts';
import { ROLE_SPLIT_STREAM, roleSplitDecider } from '#domain/admin/operators/role-split.ts';
import { CategoryProjection, evolve, StreamProjection, TableProjection } from './folds.ts';
import { type RecordedEvent, streamId } from './recorded-event.ts';

export type KnownOperator = Exclude<Operator, { status: 'absent' }> & {
  readonly createdAtMs: number;
  /** Absent while the operator has the password that was set at creation. */
  readonly passwordChangedAtMs?: number;
};

export class OperatorsProjection extends TableProjection<KnownOperator> {
  apply(event: RecordedEvent): void {
    const id = streamId(event, 'operator');
    if (id === null) return;
    const before = this.rows.get(id);
    const after = evolve(operatorDecider, before ?? operatorDecider.initialState, event);
    if (after.status === 'absent') return;
    const passwordChange = event.kind === 'OperatorPasswordChanged' && { passwordChangedAtMs: event.atMs };
    this.rows.set(id, { ...after, createdAtMs: before?.createdAtMs ?? event.atMs, ...passwordChange });
  }

  get(id: string): KnownOperator | null {
    return this.rows.get(id) ?? null;
  }

  all(): Iterable<KnownOperator> {
    return this.rows.values();
  }
}

/** Custom roles and their permissions. */
export class CustomRolesProjection extends CategoryProjection<readonly string[] | null> {
  constructor() {
    super('role', customRoleDecider);
  }

  get all(): ReadonlyMap<string, readonly string[]> {
    return this.rows;
  }

  /** The union of these roles' permissions. */
  listPermissions(names: readonly string[]): string[] {
    return [...new Set(names.flatMap((name) => this.rows.get(name) ?? []))];
  }
}

export class RoleSplitProjection extends StreamProjection<boolean> {
  constructor() {
    super(ROLE_SPLIT_STREAM, roleSplitDecider);
  }

  get isConfirmed(): boolean {
    return this.state;
  }
}
