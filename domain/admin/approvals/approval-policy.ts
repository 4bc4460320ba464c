/**
 * Which actions require four-eyes approval; by default, none. Stored names call an approval "consent". Stream
 * `consent-policy`.
 */
import { accept, type Decider, refuse, type Timed } from '#domain/kernel/decider.ts';

/** The actions for which approval can be required individually. Their names are stored in the log and must not change. */
export const APPROVABLE_ACTIONS = [
  /** Export a private key. */
  'export-private-key',
  /** Move the root CA's private key off the gateways into a file. */
  'take-root-key',
  /** Reissue the certificates of many users. */
  'reissue-certificates',
  /** Erase all data about an address. */
  'erase-person',
  /** Release a quarantined message. */
  'release-held-mail',
  /** Publish, schedule or roll back a rule set. */
  'publish-rules',
  /** Recover a gateway without a quorum. Nothing can be recorded then, so the approver signs in alongside the requester. */
  'recover-cluster',
] as const;
export type ChosenAct = (typeof APPROVABLE_ACTIONS)[number];

/** The actions that need approval whatever the policy says. */
export const ALWAYS_APPROVED_ACTIONS = [
  /** Decrypt archived mail for e-discovery. */
  'decrypt-archive',
] as const;
export type ApprovableAct = ChosenAct | (typeof ALWAYS_APPROVED_ACTIONS)[number];

/** Lifting a requirement needs approval whenever any action does. Otherwise one operator could bypass them all. */
export type GuardedAct = ApprovableAct | 'end-consent';

interface Request {
  /** May be an action from a newer version, which nobody can approve on this gateway. */
  readonly act: string;
  /** The request's details. For `end-consent`, `acts` lists the actions that would no longer need approval. */
  readonly about: Readonly<Record<string, string>>;
}

/** `acts` lists the actions that the approver is permitted to perform. */
export function mayApprove({ act, about }: Request, acts: readonly string[]): boolean {
  const needed = act === 'end-consent' ? (about.acts ?? '').split(', ') : [act];
  return needed.every((item) => acts.includes(item));
}

export const APPROVAL_POLICY_STREAM = 'consent-policy';

export type DemandConsent = Timed<{
  type: 'DemandConsent';
  acts: readonly ChosenAct[];
  /** The smallest number of enabled operators who may approve any one of the added actions (from the read model). */
  persons: number;
}>;

export type ConsentDemanded = Timed<{ type: 'ConsentDemanded'; acts: readonly ChosenAct[] }>;

/** The state is the list of actions that require approval. */
export const approvalPolicyDecider: Decider<
  DemandConsent,
  ConsentDemanded,
  readonly ChosenAct[],
  'no-second-person'
> = {
  zero: [],
  schemas: { ConsentDemanded: 1 },

  decide(command, before) {
    const acts = APPROVABLE_ACTIONS.filter((act) => command.acts.includes(act));
    if (acts.join() === before.join()) return accept();
    // Nobody could approve, and the requirement could then only be lifted on the host itself.
    if (acts.some((act) => !before.includes(act)) && command.persons < 2) return refuse('no-second-person');
    return accept({ type: 'ConsentDemanded', acts, at: command.at });
  },

  evolve: (_, { acts }) => acts,
};
