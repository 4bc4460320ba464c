/**
 * An organisation (tenant) with its own mail domains, rules and operators, isolated from the others in the cluster.
 *
 * Stream `organisation/<name>`. The first organisation always exists, has no stream, and owns every mail domain that is
 * not assigned to another. Assignments are recorded in the domain's stream.
 */
import { accept, type Decider, refuse, type Timed } from '#domain/kernel/decider.ts';

export const organisationStream = (name: string): string => `organisation/${name}`;

/** The placeholder name of the first organisation. */
export const FIRST_ORGANISATION = 'first';

/** Words that have a special meaning in commands. */
const RESERVED: readonly string[] = [FIRST_ORGANISATION, 'all'];
/** Names are used in commands and in stream names. */
const NAME = /^[a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?$/;

export type OrganisationCommand = Timed<
  { type: 'AddOrganisation'; name: string } | { type: 'RemoveOrganisation' }
>;

export type OrganisationEvent = Timed<
  { type: 'OrganisationAdded'; name: string } | { type: 'OrganisationRemoved' }
>;

export type Organisation =
  | { readonly status: 'absent' | 'removed' }
  | { readonly status: 'here'; readonly name: string };

export const organisationDecider: Decider<
  OrganisationCommand,
  OrganisationEvent,
  Organisation,
  'organisation-known' | 'no-such-organisation' | 'not-an-organisation-name'
> = {
  zero: { status: 'absent' },
  schemas: { OrganisationAdded: 1, OrganisationRemoved: 1 },

  decide(command, state) {
    if (command.type === 'RemoveOrganisation')
      return state.status === 'here'
        ? accept({ type: 'OrganisationRemoved', at: command.at })
        : refuse('no-such-organisation');
    const { name, at } = command;
    if (state.status === 'here') return refuse('organisation-known');
    // Names are never reused, because rules, traces and the log refer to them.
    if (state.status === 'removed' || RESERVED.includes(name) || !NAME.test(name))
      return refuse('not-an-organisation-name');
    return accept({ type: 'OrganisationAdded', name, at });
  },

  evolve: (_, event) =>
    event.type === 'OrganisationAdded' ? { status: 'here', name: event.name } : { status: 'removed' },
};
