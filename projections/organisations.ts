/** The organisations on this cluster. */
import { decodeEvent } from '#domain/kernel/decider.ts';
import {
  FIRST_ORGANISATION,
  type Organisation,
  type OrganisationEvent,
  organisationDecider,
} from '#domain/users/organisation.ts';
import { type Projection, type RecordedEvent, refill, streamId } from './recorded-event.ts';

export class OrganisationsProjection implements Projection<ReadonlyMap<string, Organisation>> {
  readonly #known = new Map<string, Organisation>();

  apply(event: RecordedEvent): void {
    const name = streamId(event, 'organisation');
    if (name === null) return;
    const before = this.#known.get(name) ?? organisationDecider.zero;
    const change = decodeEvent<OrganisationEvent>(organisationDecider, event);
    this.#known.set(name, organisationDecider.evolve(before, change));
  }

  save(): ReadonlyMap<string, Organisation> {
    return this.#known;
  }

  restore(saved: ReadonlyMap<string, Organisation>): void {
    refill(this.#known, saved);
  }

  /** The first one, which is always there, and the others by name. */
  names(): string[] {
    const others = [...this.#known].filter(([, { status }]) => status === 'here').map(([name]) => name);
    return [FIRST_ORGANISATION, ...others.sort()];
  }

  areSeveral(): boolean {
    for (const { status } of this.#known.values()) if (status === 'here') return true;
    return false;
  }

  has(name: string): boolean {
    return name === FIRST_ORGANISATION || this.#known.get(name)?.status === 'here';
  }
}
