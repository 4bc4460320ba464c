/**
 * A scaling benchmark: a message under a rule set of 500 or 5,000 rules (the maximum), of which only the last matches,
 * and publishing that rule set.
 */

import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { PASS_THROUGH, publish, SENDER } from './bench-gateway.ts';
import type { BenchRow } from './bench-row.ts';
import { buildCondition } from './decision.ts';
import { type Costs, mailCost, sendTraffic, slopeRow } from './growth-cost.ts';
import { addressOfPartner } from './many-partners.ts';
import { measureCost } from './processor-time.ts';
import { textMessage } from './sample-messages.ts';
import { scaled } from './scale.ts';
import { startScalingGateway } from './scaling-gateway.ts';

const SIZES = [500, 5000].map(scaled);
const RECIPIENTS = 20;
const MAILS = 100;

const buildRules = (count: number): RuleSet['rules'] => [
  ...Array.from({ length: count - 1 }, (_, n) => ({
    name: `rule ${n}`,
    when: buildCondition(n),
    passes: [{ actions: [{ do: 'hold' as const }] }],
  })),
  ...PASS_THROUGH,
];

/** Each rule redirects one address, so the gateway has to check them for loops. */
const buildForwardRules = (count: number): RuleSet['rules'] => [
  ...Array.from({ length: count - 1 }, (_, n) => ({
    name: `rule ${n}`,
    when: { recipient: `old-${n}@example.org` },
    passes: [{ deliverTo: `new-${n}@example.org`, actions: [{ do: 'nothing' as const }] }],
  })),
  ...PASS_THROUGH,
];

export async function bench(): Promise<BenchRow[]> {
  await using testbed = await startScalingGateway();
  const to = Array.from({ length: RECIPIENTS }, (_, n) => addressOfPartner(n));
  const traffic = { from: SENDER, to, mail: textMessage(SENDER, to), mails: MAILS };
  await sendTraffic(testbed, { ...traffic, mails: 2 * MAILS });
  const measurePublishing = (what: string, rules: RuleSet['rules']): Promise<number> =>
    measureCost(`${rules.length} ${what} published`, testbed.gateway, 1, async () => {
      await publish(testbed.gateway, rules);
      await sendTraffic(testbed, { ...traffic, mails: 1 });
    });
  const mail: Costs = new Map();
  const publication: Costs = new Map();
  const forwards: Costs = new Map();
  for (const size of SIZES) {
    publication.set(size, await measurePublishing('rules', buildRules(size)));
    await sendTraffic(testbed, { ...traffic, mails: MAILS / 4 }); // Every worker has compiled it.
    mail.set(size, await mailCost(`${size} rules`, testbed, traffic));
  }
  await publish(testbed.gateway, PASS_THROUGH); // Publishing also reads the previous rule set.
  for (const size of SIZES) forwards.set(size, await measurePublishing('forwards', buildForwardRules(size)));
  return [
    slopeRow(`rules, a message to ${RECIPIENTS} recipients`, mail),
    slopeRow('rules, publishing them', publication),
    slopeRow('rules, publishing redirections', forwards),
  ];
}
