/**
 * What people were told by mail to end soon: each thing once. Whoever records it sends the mail.
 *
 * Stream `ending-notice`.
 */
import { accept, type Decider, type Instant } from '#domain/kernel/decider.ts';

export const ENDING_NOTICE_STREAM = 'ending-notice';

interface EndingThing {
  /** Id of the certificate or key, or the setting that names it. */
  readonly thing: string;
  /** The next one of the same name ends later: it is told, too. */
  readonly endsAt: Instant;
}

export interface TellEndings {
  readonly type: 'TellEndings';
  readonly things: readonly EndingThing[];
  readonly at: Instant;
}

export interface EndingsTold {
  readonly type: 'EndingsTold';
  readonly things: readonly EndingThing[];
  readonly at: Instant;
}

const nameOf = ({ thing, endsAt }: EndingThing): string => `${thing} ${endsAt}`;

/** State: what was told. */
export const endingNoticeDecider: Decider<TellEndings, EndingsTold, ReadonlySet<string>, never> = {
  zero: new Set(),
  decide({ things, at }, told) {
    const fresh = things.filter((one) => !told.has(nameOf(one)));
    return fresh.length === 0 ? accept() : accept({ type: 'EndingsTold', things: fresh, at });
  },
  evolve: (told, { things }) => new Set([...told, ...things.map(nameOf)]),
  schemas: { EndingsTold: 1 },
};
