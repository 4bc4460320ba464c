/**
 * For which acts the company demands two persons' consent. Stream `consent-policy`; until it is set, for none.
 */
import { accept, type Decider, type Decision, type Instant, refuse } from '#domain/kernel/decider.ts';

// Acts for which the company can demand the consent of a second person. An act is named in the log: names stay.

/** Those that are chosen one by one. */
export const APPROVABLE_ACTIONS = [
  /** One private key leaves the gateway. */
  'export-private-key',
  /** The private key of the root is taken off the gateways, into a file. */
  'take-root-key',
  /** The certificates of many people are issued anew. */
  'reissue-certificates',
  /** What the gateway holds about one address is erased. */
  'erase-person',
  /** A held mail goes on. */
  'release-held-mail',
  /** Other rules come into force: now, later, or those of before. */
  'publish-rules',
  /** A gateway goes on without the majority. Nothing can be recorded then, so the second person signs in beside the first. */
  'recover-cluster',
] as const;
export type ChosenAct = (typeof APPROVABLE_ACTIONS)[number];

/** The end of consent is guarded as long as anything is: one person alone could do all of it then. */
export type GuardedAct = ChosenAct | 'end-consent';

interface Request {
  /** May be of a newer version of the program: then nobody here approves it. */
  readonly act: string;
  readonly about: Readonly<Record<string, string>>;
}

/** `acts`: those that the second person may do himself. */
export function mayApprove({ act, about }: Request, acts: readonly string[]): boolean {
  const needed = act === 'end-consent' ? (about.acts ?? '').split(', ') : [act];
  return needed.every((item) => acts.includes(item));
}

export const APPROVAL_POLICY_STREAM = 'consent-policy';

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
export const approvalPolicyDecider: Decider<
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
  const acts = APPROVABLE_ACTIONS.filter((act) => command.acts.includes(act));
  if (acts.join() === before.join()) return accept();
  // Nobody could approve, and what is demanded could only be ended on the machine itself.
  if (acts.some((act) => !before.includes(act)) && command.persons < 2) return refuse('no-second-person');
  return accept({ type: 'ConsentDemanded', acts, at: command.at });
}
