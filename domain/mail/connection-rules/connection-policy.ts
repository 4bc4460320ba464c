/**
 * Who may connect and what they may say: the connection rules, in their order, and the limits for all.
 *
 * Each is replaced as a whole, so that no message is ever checked against half a change.
 */
import { accept, type Decider, type Decision, type Instant, refuse } from '#domain/kernel/decider.ts';
import type { ConnectionRule } from './connection-rule.ts';
import type { ReceiveLimits } from './receive-limits.ts';

export const CONNECTION_POLICY_STREAM = 'door';

export type ConnectionPolicyCommand =
  | {
      readonly type: 'SetConnectionRules';
      readonly rules: readonly ConnectionRule[];
      /** Of the state that the change was made from. */
      readonly version: number;
      readonly at: Instant;
    }
  | { readonly type: 'SetReceiveLimits'; readonly limits: ReceiveLimits; readonly at: Instant };

export type ConnectionPolicyEvent =
  | { readonly type: 'ConnectionRulesSet'; readonly rules: readonly ConnectionRule[]; readonly at: Instant }
  | { readonly type: 'ReceiveLimitsSet'; readonly limits: ReceiveLimits; readonly at: Instant };

export interface ConnectionPolicy {
  readonly rules: readonly ConnectionRule[];
  readonly limits: ReceiveLimits;
  /** Grows with every change of the rules. */
  readonly version: number;
}

export const connectionPolicyDecider: Decider<
  ConnectionPolicyCommand,
  ConnectionPolicyEvent,
  ConnectionPolicy,
  'list-changed'
> = {
  zero: { rules: [], limits: {}, version: 0 },
  decide,
  evolve,
  schemas: { ConnectionRulesSet: 1, ReceiveLimitsSet: 1 },
};

function decide(
  command: ConnectionPolicyCommand,
  policy: ConnectionPolicy,
): Decision<ConnectionPolicyEvent, 'list-changed'> {
  if (command.type === 'SetReceiveLimits') {
    const { limits, at } = command;
    return isSame(limits, policy.limits) ? accept() : accept({ type: 'ReceiveLimitsSet', limits, at });
  }
  const { rules, version, at } = command;
  if (isSame(rules, policy.rules)) return accept();
  return version === policy.version
    ? accept({ type: 'ConnectionRulesSet', rules, at })
    : refuse('list-changed');
}

function evolve(policy: ConnectionPolicy, event: ConnectionPolicyEvent): ConnectionPolicy {
  return event.type === 'ReceiveLimitsSet'
    ? { ...policy, limits: event.limits }
    : { ...policy, rules: event.rules, version: policy.version + 1 };
}

/** Order of names does not count: events come back from the log sorted. */
function isSame(a: unknown, b: unknown): boolean {
  const sorted = (value: unknown): string =>
    JSON.stringify(value, (_name, part: unknown) =>
      typeof part === 'object' && part !== null && !Array.isArray(part)
        ? Object.fromEntries(Object.entries(part).sort(([x], [y]) => (x < y ? -1 : 1)))
        : part,
    );
  return sorted(a) === sorted(b);
}
