/** Merges the statements that domain key discovery found. Each is re-evaluated against its domain's current state. */
import { decodeEvent } from '#domain/kernel/decider.ts';
import {
  DISCOVERED_DOMAIN,
  type DiscoveredDomainEvent,
  discoveredDomainDecider,
} from '#domain/pki/discovery/discovered-domain.ts';
import { type MergeRule, replayCommand } from './merge-rule.ts';

export const domainKeyMergeRule: MergeRule = {
  journalShare: () => 1 / 4,
  accepts: (change) => change.length === 1 && change[0].stream.startsWith(`${DISCOVERED_DOMAIN}/`),
  async merge([source], log) {
    const event = decodeEvent<DiscoveredDomainEvent>(discoveredDomainDecider, source);
    if (!('statement' in event)) return [];
    return replayCommand(log, discoveredDomainDecider, source, { ...event, type: 'ObserveStatement' });
  },
};
