/**
 * The connection policy: the ordered connection rules and the global receive limits.
 *
 * Each is replaced as a whole, so that no message is ever checked against a partial change.
 */
import { accept, type Decider, type Decision, type Instant, refuse } from '#domain/kernel/decider.ts';
import type { ConnectionRule } from './connection-rule.ts';
import type { ReceiveLimits } from './receive-limits.ts';

export const CONNECTION_POLICY_STREAM = 'door';

export type ConnectionPolicyCommand =
  | {
      readonly type: 'SetConnectionRules';
      readonly rules: readonly ConnectionRule[];
      /** The version that the change is based on. */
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
  /** Incremented whenever the rules change. */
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

/** Ignores key order, because events are read back from the event log with sorted keys. */
function isSame(a: unknown, b: unknown): boolean {
  const sorted = (value: unknown): string =>
    JSON.stringify(value, (_name, part: unknown) =>
      typeof part === 'object' && part !== null && !Array.isArray(part)
        ? Object.fromEntries(Object.entries(part).sort(([x], [y]) => (x < y ? -1 : 1)))
        : part,
    );
  return sorted(a) === sorted(b);
}
