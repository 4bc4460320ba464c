/**
 * Acts for which the company can demand the consent of a second person, each with the roles that may approve it beside the
 * administrator. An act is named in the log: names stay.
 */
import type { Role } from '#domain/operators/role.ts';

const APPROVERS = {
  /** One private key leaves the gateway. */
  'export-private-key': ['ca-operator'],
  /** The private key of the root is taken off the gateways, into a file. */
  'take-root-key': ['ca-operator'],
  /** The certificates of many people are issued anew. */
  'reissue-certificates': ['ca-operator'],
  /** What the gateway holds about one address is erased. */
  'erase-person': ['user-operator'],
  /** Consent is no longer demanded for something: one person alone could do all of it then. */
  'end-consent': ['ca-operator'],
} as const satisfies Record<string, readonly Role[]>;

export type GuardedAct = keyof typeof APPROVERS;

/** Those that are chosen one by one; the end of consent is guarded as long as anything is. */
export const CHOSEN_ACTS = [
  'export-private-key',
  'take-root-key',
  'reissue-certificates',
  'erase-person',
] as const satisfies readonly GuardedAct[];
export type ChosenAct = (typeof CHOSEN_ACTS)[number];

/** `act` may be of a newer version of the program: then only an administrator knows. */
export function mayApprove(act: string, roles: readonly Role[]): boolean {
  if (roles.includes('administrator')) return true;
  const approvers: readonly Role[] = Object.hasOwn(APPROVERS, act) ? APPROVERS[act as GuardedAct] : [];
  return approvers.some((role) => roles.includes(role));
}
