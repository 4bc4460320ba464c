/**
 * The gateway of the scaling benchmarks. The sender address selects the protection, so that one gateway serves all
 * kinds of message.
 */
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { benchGateway, PASS_THROUGH, protectedBy } from './bench-gateway.ts';
import type { Testbed } from './growth-cost.ts';
import { timedSink } from './timed-load.ts';

export const BY_SMIME = 'smime@example.org';
export const BY_OPENPGP = 'openpgp@example.org';

const [SMIME, INCOMING] = protectedBy('smime');
const RULES = [
  { ...SMIME, name: 'S/MIME', when: { sender: BY_SMIME } },
  { ...protectedBy('openpgp')[0], name: 'OpenPGP', when: { sender: BY_OPENPGP } },
  INCOMING,
  ...PASS_THROUGH,
] as RuleSet['rules'];

export async function startScalingGateway(): Promise<Testbed & AsyncDisposable> {
  const sink = await timedSink();
  const gateway = await benchGateway(sink.port, RULES);
  return { gateway, sink, [Symbol.asyncDispose]: () => gateway.remove().finally(sink[Symbol.dispose]) };
}
