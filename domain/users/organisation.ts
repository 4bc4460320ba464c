/**
 * An organisation (tenant) with its own mail domains, rules and operators, isolated from the others in the cluster.
 *
 * Stream `organisation/<name>`. The first organisation always exists, has no stream, and owns every mail domain that is
 * not assigned to another. Assignments are recorded in the domain's stream.
 *
 * An isolated organisation shares no lists or webmail accounts with the others, in either direction. Its messages go
 * to separate accounts.
 * An organisation added by an earlier release is not isolated until an administrator enables it, because its
 * encryption rules may depend on that data.
 */
import { accept, type Decider, refuse, type Timed } from '#domain/kernel/decider.ts';

export const organisationStream = (name: string): string => `organisation/${name}`;

/** The placeholder name of the first organisation. */
export const FIRST_ORGANISATION = 'first';

/** Words that have a special meaning in commands. */
const RESERVED: readonly string[] = [FIRST_ORGANISATION, 'all'];
/** Names are used in commands and in stream names. */
const NAME_PATTERN = /^[a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?$/;

export type OrganisationCommand = Timed<
  { type: 'AddOrganisation'; name: string } | { type: 'IsolateOrganisation' } | { type: 'RemoveOrganisation' }
>;

export type OrganisationEvent = Timed<
  /** Earlier releases do not write `isIsolated`, and ignore it. */
  | { type: 'OrganisationAdded'; name: string; isIsolated?: true }
  | { type: 'OrganisationIsolated' }
  | { type: 'OrganisationRemoved' }
>;

export type Organisation =
  | { readonly status: 'absent' | 'removed' }
  | { readonly status: 'active'; readonly name: string; readonly isIsolated: boolean };

export const organisationDecider: Decider<
  OrganisationCommand,
  OrganisationEvent,
  Organisation,
  'organisation-known' | 'no-such-organisation' | 'not-an-organisation-name'
> = {
  initialState: { status: 'absent' },
  schemas: { OrganisationAdded: 1, OrganisationIsolated: 1, OrganisationRemoved: 1 },

  decide(command, state) {
    if (command.type === 'RemoveOrganisation')
      return state.status === 'active'
        ? accept({ type: 'OrganisationRemoved', at: command.at })
        : refuse('no-such-organisation');
    if (command.type === 'IsolateOrganisation') {
      if (state.status !== 'active') return refuse('no-such-organisation');
      return state.isIsolated ? accept() : accept({ type: 'OrganisationIsolated', at: command.at });
    }
    const { name, at } = command;
    if (state.status === 'active') return refuse('organisation-known');
    // Names are never reused, because rules, traces and the log refer to them.
    if (state.status === 'removed' || RESERVED.includes(name) || !NAME_PATTERN.test(name))
      return refuse('not-an-organisation-name');
    return accept({ type: 'OrganisationAdded', name, isIsolated: true, at });
  },

  evolve(state, event) {
    switch (event.type) {
      case 'OrganisationAdded':
        return { status: 'active', name: event.name, isIsolated: event.isIsolated ?? false };
      case 'OrganisationIsolated':
        return state.status === 'active' ? { ...state, isIsolated: true } : state;
      case 'OrganisationRemoved':
        return { status: 'removed' };
    }
  },
};
