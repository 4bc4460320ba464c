/**
 * For which acts the company demands two persons' consent. Stream `consent-policy`; until it is set, for none.
 */
import { accept, type Decider, type Decision, type Instant, refuse } from '#domain/kernel/decider.ts';
import { CHOSEN_ACTS, type ChosenAct } from './guarded-acts.ts';

export const CONSENT_POLICY_STREAM = 'consent-policy';

export interface DemandConsent {
  readonly type: 'DemandConsent';
  readonly acts: readonly ChosenAct[];
  /** Enabled operators who may approve, for the added act that has the fewest (read model). */
  readonly persons: number;
  readonly at: Instant;
}

export interface ConsentDemanded {
  readonly type: 'ConsentDemanded';
  readonly acts: readonly ChosenAct[];
  readonly at: Instant;
}

export type ConsentPolicyRefusal = 'no-second-person';

/** State: the acts. */
export const consentPolicyDecider: Decider<
  DemandConsent,
  ConsentDemanded,
  readonly ChosenAct[],
  ConsentPolicyRefusal
> = {
  zero: [],
  decide,
  evolve: (_, { acts }) => acts,
  schemas: { ConsentDemanded: 1 },
};

function decide(
  command: DemandConsent,
  before: readonly ChosenAct[],
): Decision<ConsentDemanded, ConsentPolicyRefusal> {
  const acts = CHOSEN_ACTS.filter((act) => command.acts.includes(act));
  if (acts.join() === before.join()) return accept();
  // Nobody could approve, and what is demanded could only be ended on the machine itself.
  if (acts.some((act) => !before.includes(act)) && command.persons < 2) return refuse('no-second-person');
  return accept({ type: 'ConsentDemanded', acts, at: command.at });
}
