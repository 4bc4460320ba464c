/**
 * The connection policy: the ordered connection rules and the global receive limits.
 *
 * Each is replaced as a whole, so that no message is ever checked against a partial change.
 *
 * Stream `door` (legacy name).
 */
import { isSameJson } from '#domain/kernel/canonical-json.ts';
import { accept, type Decider, refuse, type Timed } from '#domain/kernel/decider.ts';
import type { ConnectionRule } from './connection-rule.ts';
import type { ReceiveLimits } from './receive-limits.ts';

export const CONNECTION_POLICY_STREAM = 'door';

export type ConnectionPolicyCommand = Timed<
  | {
      type: 'SetConnectionRules';
      rules: readonly ConnectionRule[];
      /** The version that the change is based on. */
      version: number;
    }
  | { type: 'SetReceiveLimits'; limits: ReceiveLimits }
>;

export type ConnectionPolicyEvent = Timed<
  | { type: 'ConnectionRulesSet'; rules: readonly ConnectionRule[] }
  | { type: 'ReceiveLimitsSet'; limits: ReceiveLimits }
>;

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
  initialState: { rules: [], limits: {}, version: 0 },
  schemas: { ConnectionRulesSet: 1, ReceiveLimitsSet: 1 },

  decide(command, policy) {
    if (command.type === 'SetReceiveLimits') {
      const { limits, at } = command;
      return isSameJson(limits, policy.limits) ? accept() : accept({ type: 'ReceiveLimitsSet', limits, at });
    }
    const { rules, version, at } = command;
    if (isSameJson(rules, policy.rules)) return accept();
    return version === policy.version
      ? accept({ type: 'ConnectionRulesSet', rules, at })
      : refuse('list-changed');
  },

  evolve(policy, event) {
    return event.type === 'ReceiveLimitsSet'
      ? { ...policy, limits: event.limits }
      : { ...policy, rules: event.rules, version: policy.version + 1 };
  },
};
