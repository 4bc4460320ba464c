/** The roles that the company has made itself, with their permissions. */

import { type OwnRoleEvent, ownRoleDecider } from '#domain/admin/operators/own-role.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import { type Projection, type RecordedEvent, refill, streamId } from './recorded-event.ts';

type Roles = ReadonlyMap<string, readonly string[]>;

export class OwnRolesProjection implements Projection<Roles> {
  readonly #all = new Map<string, readonly string[]>();

  apply(event: RecordedEvent): void {
    const name = streamId(event, 'role');
    if (name === null) return;
    const permissions = ownRoleDecider.evolve(null, decodeEvent<OwnRoleEvent>(ownRoleDecider, event));
    if (permissions === null) this.#all.delete(name);
    else this.#all.set(name, permissions);
  }

  save(): Roles {
    return this.#all;
  }

  restore(saved: Roles): void {
    refill(this.#all, saved);
  }

  get all(): Roles {
    return this.#all;
  }

  /** Of all these roles together. */
  permissionsOf(names: readonly string[]): string[] {
    return [...new Set(names.flatMap((name) => this.#all.get(name) ?? []))];
  }
}
