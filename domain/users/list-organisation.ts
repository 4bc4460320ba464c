/**
 * The organisation whose rules use a list of users or groups. Stream `list-organisation/<list>`. A list can be assigned
 * before its first import, so that no other organisation ever sees it.
 */
import { accept, type Decider, type Timed } from '#domain/kernel/decider.ts';

export const LIST_ORGANISATION = 'list-organisation';
export const listOrganisationStream = (list: string): string => `${LIST_ORGANISATION}/${list.toLowerCase()}`;

/** Takes the place of an organisation's name. */
export const ALL_ORGANISATIONS = 'all';

interface Assignment {
  readonly list: string;
  /** Null removes the assignment. */
  readonly organisation: string | null;
}

/** The state is the organisation, or null if the list is not assigned. */
export const listOrganisationDecider: Decider<
  Timed<{ type: 'AssignList' } & Assignment>,
  Timed<{ type: 'ListAssigned' } & Assignment>,
  string | null
> = {
  initialState: null,
  schemas: { ListAssigned: 1 },
  decide: ({ list, organisation, at }, before) =>
    organisation === before ? accept() : accept({ type: 'ListAssigned', list, organisation, at }),
  evolve: (_, { organisation }) => organisation,
};
