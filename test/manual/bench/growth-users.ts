/** A scaling benchmark: a message at a gateway with 3,000 or 30,000 users and as many external certificates. */

import type { NewEvent } from '#consensus/event-log.ts';
import { encodeEvent } from '#domain/kernel/decider.ts';
import { userDecider, userStream } from '#domain/users/user.ts';
import { PARTNER } from './bench-gateway.ts';
import type { BenchRow } from './bench-row.ts';
import { byOperator, record } from './bulk-events.ts';
import { type Costs, mailCost, sendTraffic, slopeRow, type Traffic } from './growth-cost.ts';
import { addPartners, addressOfPartner, trustedAuthority } from './many-partners.ts';
import { textMessage } from './sample-messages.ts';
import { scaled } from './scale.ts';
import { BY_SMIME, startScalingGateway } from './scaling-gateway.ts';

const SIZES = [3000, 30_000].map(scaled);
const MAILS = 400;

const userAddress = (n: number): string => `person-${n}@example.org`;

function enrolment(n: number): NewEvent {
  const address = userAddress(n);
  const user = { address, name: `Person ${n}`, language: 'en', at: Date.now() } as const;
  const event = encodeEvent(userDecider, { type: 'PersonEnrolled', ...user });
  return { ...byOperator(), stream: userStream(address), ...event };
}

const trafficBetween = (from: string, to: string): Traffic => ({
  from,
  to: [to],
  mail: textMessage(from, [to]),
  mails: MAILS,
});

export async function bench(): Promise<BenchRow[]> {
  await using testbed = await startScalingGateway();
  const authority = await trustedAuthority(testbed.gateway);
  const out: Costs = new Map();
  const incoming: Costs = new Map();
  let known = 0;
  for (const size of SIZES) {
    await record(testbed.gateway, known, size, enrolment);
    await addPartners(testbed.gateway, authority, known, size);
    known = size;
    // Restart to reach a steady state: the work that follows a large import is finished, and startup reads a
    // snapshot.
    await testbed.gateway.stop();
    await testbed.gateway.start();
    const toPartner = trafficBetween(BY_SMIME, addressOfPartner(size - 1));
    const toUser = { ...trafficBetween(PARTNER, userAddress(size - 1)), isIncoming: true };
    for (const traffic of [toPartner, toUser]) await sendTraffic(testbed, traffic);
    out.set(size, await mailCost(`${size} internal and external users, S/MIME`, testbed, toPartner));
    incoming.set(size, await mailCost(`${size} internal and external users, incoming`, testbed, toUser));
  }
  return [
    slopeRow('internal and external users, S/MIME', out),
    slopeRow('internal and external users, incoming', incoming),
  ];
}
