/**
 * Another member in the place of one: that it is wanted, and who was there when it was, so that the cluster can bring it
 * about (node/cluster/membership/member/replacement-job.ts). What has been done since is seen at the members. One at a time; stream
 * `replacement`.
 */
import { accept, type Decider, type Decision, type Instant, refuse } from '#domain/kernel/decider.ts';
import type { GatewayRole } from './gateway-role.ts';

export const REPLACEMENT_STREAM = 'replacement';

export interface Replacement {
  /** Node id and name of the member that goes. */
  readonly node: string;
  readonly name: string;
  /** Its role when this began. */
  readonly role: GatewayRole;
  /** How many voted then. */
  readonly voters: number;
  /** Node ids of all members then: whoever is not among them has come for this. */
  readonly known: readonly string[];
  /**
   * The member need not give away its mails before it goes. Null: begun by an older version, where whoever asked for it
   * did the steps; nothing is done for it until it is asked for again.
   */
  readonly withoutDrain: boolean | null;
  readonly at: Instant;
}

export type ReplacementCommand =
  | ({ readonly type: 'BeginReplacement'; readonly withoutDrain: boolean } & Replacement)
  /** It is complete, or was called off. `node`: only when it is this member's; null: whichever is under way. */
  | { readonly type: 'EndReplacement'; readonly node: string | null; readonly at: Instant };

export type ReplacementEvent =
  | ({ readonly type: 'ReplacementBegun' } & Replacement)
  | { readonly type: 'ReplacementEnded'; readonly node: string; readonly at: Instant };

export type ReplacementRefusal = 'another-replacement';

/** State: the one under way, or null. */
export const replacementDecider: Decider<
  ReplacementCommand,
  ReplacementEvent,
  Replacement | null,
  ReplacementRefusal
> = {
  zero: null,
  decide,
  evolve: (_, event) => (event.type === 'ReplacementBegun' ? partsOf(event) : null),
  /** ReplacementBegun 2: with `withoutDrain`. */
  schemas: { ReplacementBegun: 2, ReplacementEnded: 1 },
};

function decide(
  command: ReplacementCommand,
  running: Replacement | null,
): Decision<ReplacementEvent, ReplacementRefusal> {
  switch (command.type) {
    case 'BeginReplacement':
      return begin(command, running);
    case 'EndReplacement':
      if (!running || (command.node !== null && command.node !== running.node)) return accept();
      return accept({ type: 'ReplacementEnded', node: running.node, at: command.at });
  }
}

/** Asked for again it goes on from where it is, perhaps without waiting for the mails any more. */
function begin(
  command: Extract<ReplacementCommand, { type: 'BeginReplacement' }>,
  running: Replacement | null,
): Decision<ReplacementEvent, ReplacementRefusal> {
  if (running === null) return accept({ type: 'ReplacementBegun', ...partsOf(command) });
  if (running.node !== command.node) return refuse('another-replacement');
  const { withoutDrain, at } = command;
  if (running.withoutDrain === withoutDrain) return accept();
  return accept({ type: 'ReplacementBegun', ...running, withoutDrain, at });
}

function partsOf({ node, name, role, voters, known, withoutDrain, at }: Replacement): Replacement {
  return { node, name, role, voters, known, withoutDrain: withoutDrain ?? null, at };
}
