/** The organisations on this cluster. */

import { FIRST_ORGANISATION, type Organisation, organisationDecider } from '#domain/users/organisation.ts';
import { CategoryProjection } from './folds.ts';

export class OrganisationsProjection extends CategoryProjection<Organisation> {
  constructor() {
    super('organisation', organisationDecider);
  }

  /** The first organisation, which always exists, followed by the others in name order. */
  names(): string[] {
    const otherNames = [...this.rows].filter(([, { status }]) => status === 'active').map(([name]) => name);
    return [FIRST_ORGANISATION, ...otherNames.sort()];
  }

  hasMultiple(): boolean {
    for (const { status } of this.rows.values()) if (status === 'active') return true;
    return false;
  }

  /** The first organisation has no setting of its own: it is isolated from those that are. */
  isIsolated(name: string): boolean {
    const state = this.getState(name);
    return state.status === 'active' && state.isIsolated;
  }

  /** Whether any organisation is isolated, or may have been before it was removed. */
  mayHaveIsolated(): boolean {
    return [...this.rows.values()].some((state) => state.status !== 'active' || state.isIsolated);
  }

  /** Whether each organisation's data is hidden from the other's rules. `isStrict` treats all as isolated. */
  areIsolated(a: string, b: string, isStrict = false): boolean {
    return a !== b && (isStrict || this.isIsolated(a) || this.isIsolated(b));
  }

  has(name: string): boolean {
    return name === FIRST_ORGANISATION || this.rows.get(name)?.status === 'active';
  }
}
