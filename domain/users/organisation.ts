/**
 * An organisation on this cluster: a company with mail domains, rules and operators of its own. None sees another.
 *
 * Stream `organisation/<name>`. The first one is always there and has no stream: it has every mail domain that was given to
 * no other. Which organisation a domain belongs to, the domain's own stream says.
 */
import { accept, type Decider, type Decision, type Instant, refuse } from '#domain/kernel/decider.ts';

export const organisationStream = (name: string): string => `organisation/${name}`;

/** Stands for the organisation that has no name of its own. */
export const FIRST_ORGANISATION = 'first';

/** What commands say instead of a name. */
const RESERVED: readonly string[] = [FIRST_ORGANISATION, 'all'];
/** A name is written in commands, and is part of the names of streams. */
const NAME = /^[a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?$/;

export type OrganisationCommand =
  | { readonly type: 'AddOrganisation'; readonly name: string; readonly at: Instant }
  | { readonly type: 'RemoveOrganisation'; readonly at: Instant };

export type OrganisationEvent =
  | { readonly type: 'OrganisationAdded'; readonly name: string; readonly at: Instant }
  | { readonly type: 'OrganisationRemoved'; readonly at: Instant };

export type OrganisationRefusal = 'organisation-known' | 'no-such-organisation' | 'not-an-organisation-name';

export type Organisation =
  | { readonly status: 'absent' | 'removed' }
  | { readonly status: 'here'; readonly name: string };

export const organisationDecider: Decider<
  OrganisationCommand,
  OrganisationEvent,
  Organisation,
  OrganisationRefusal
> = {
  zero: { status: 'absent' },
  decide,
  evolve: (_, event) =>
    event.type === 'OrganisationAdded' ? { status: 'here', name: event.name } : { status: 'removed' },
  schemas: { OrganisationAdded: 1, OrganisationRemoved: 1 },
};

function decide(
  command: OrganisationCommand,
  state: Organisation,
): Decision<OrganisationEvent, OrganisationRefusal> {
  if (command.type === 'RemoveOrganisation')
    return state.status === 'here'
      ? accept({ type: 'OrganisationRemoved', at: command.at })
      : refuse('no-such-organisation');
  const { name, at } = command;
  if (state.status === 'here') return refuse('organisation-known');
  // Rules, traces and the log name an organisation: another company never gets a name that was one's.
  if (state.status === 'removed' || RESERVED.includes(name) || !NAME.test(name))
    return refuse('not-an-organisation-name');
  return accept({ type: 'OrganisationAdded', name, at });
}
