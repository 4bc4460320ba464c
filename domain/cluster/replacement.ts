/**
 * Records a request to replace a member, with the membership at that time, so that the cluster can carry it out
 * (node/cluster/membership/member/replacement-job.ts). Progress is derived from the current members. Only one runs at a
 * time. Stream `replacement`.
 */
import { accept, type Decider, type Instant, refuse, type Timed } from '#domain/kernel/decider.ts';
import type { GatewayRole } from './gateway-role.ts';

export const REPLACEMENT_STREAM = 'replacement';

export interface Replacement {
  /** Node id and name of the member being replaced. */
  readonly node: string;
  readonly name: string;
  /** Its role when the replacement began. */
  readonly role: GatewayRole;
  /** The number of voters at that time. */
  readonly voters: number;
  /** Node ids of all members at that time. Any other member has joined as the replacement. */
  readonly known: readonly string[];
  /**
   * The member may leave without being drained. Null if an older version began the replacement, where the client
   * performed the steps; nothing then happens until it is requested again.
   */
  readonly withoutDrain: boolean | null;
  readonly at: Instant;
}

export type ReplacementCommand = Timed<
  | ({ type: 'BeginReplacement'; withoutDrain: boolean } & Replacement)
  /** Completes or cancels the replacement of `node`, or whichever is in progress if `node` is null. */
  | { type: 'EndReplacement'; node: string | null }
>;

export type ReplacementEvent = Timed<
  ({ type: 'ReplacementBegun' } & Replacement) | { type: 'ReplacementEnded'; node: string }
>;

/** The state is the replacement in progress, or null. */
export const replacementDecider: Decider<
  ReplacementCommand,
  ReplacementEvent,
  Replacement | null,
  'another-replacement'
> = {
  initialState: null,
  /** Version 2 of ReplacementBegun adds `withoutDrain`. */
  schemas: { ReplacementBegun: 2, ReplacementEnded: 1 },

  decide(command, running) {
    if (command.type === 'EndReplacement') {
      if (!running || (command.node !== null && command.node !== running.node)) return accept();
      return accept({ type: 'ReplacementEnded', node: running.node, at: command.at });
    }
    if (running === null) return accept({ type: 'ReplacementBegun', ...pickReplacementFields(command) });
    if (running.node !== command.node) return refuse('another-replacement');
    // A repeated request continues the replacement, and may change `withoutDrain`.
    const { withoutDrain, at } = command;
    if (running.withoutDrain === withoutDrain) return accept();
    return accept({ type: 'ReplacementBegun', ...running, withoutDrain, at });
  },

  evolve: (_, event) => (event.type === 'ReplacementBegun' ? pickReplacementFields(event) : null),
};

function pickReplacementFields({
  node,
  name,
  role,
  voters,
  known,
  withoutDrain,
  at,
}: Replacement): Replacement {
  return { node, name, role, voters, known, withoutDrain: withoutDrain ?? null, at };
}
