/**
 * Several hosts of one row of the mailer table: the first that answers gets the mail; with `spread` they take turns.
 *
 * One that did not answer is tried last for a while, so that a dead host does not cost its time again for each connection.
 */
import type { Dial } from './dial.ts';
import { DialError } from './dial-host.ts';
import type { DestinationSpec, Way } from './routes.ts';

const REST_MS = 60_000;

interface Hop {
  readonly way: Way;
  readonly port: number;
}

const nameOf = ({ way, port }: Hop): string =>
  `${way.kind === 'host' ? way.host : `mx:${way.domain}`}:${port}`;

/** `now`: wall clock, milliseconds since 1970. */
export function dialWays(dial: Dial, now: () => number): Dial {
  const restUntilMs = new Map<string, number>();
  let turn = 0;

  function inOrder({ way, port, others = [], spread }: DestinationSpec): Hop[] {
    const all: Hop[] = [{ way, port }, ...others];
    const from = spread ? turn++ % all.length : 0;
    const turned = [...all.slice(from), ...all.slice(0, from)];
    const isResting = (hop: Hop): boolean => now() < (restUntilMs.get(nameOf(hop)) ?? 0);
    return [...turned.filter((hop) => !isResting(hop)), ...turned.filter(isResting)];
  }

  return async (spec, options) => {
    if (spec.others === undefined) return dial(spec, options);
    let last: DialError | null = null;
    for (const hop of inOrder(spec)) {
      try {
        const dialled = await dial({ ...spec, ...hop }, options);
        restUntilMs.delete(nameOf(hop));
        return { ...dialled, hasOthers: true };
      } catch (error) {
        if (!(error instanceof DialError)) throw error;
        // A host that is only being avoided has answered.
        if (options.avoid.length === 0) restUntilMs.set(nameOf(hop), now() + REST_MS);
        // A host that may come back keeps the mail here, whatever is said of the others.
        if (last === null || last.answer.outcome === 'refused') last = error;
      }
    }
    throw last ?? new Error('a row of the mailer table without a host');
  };
}
