/** P27: a message at a gateway with 3,000 or 30,000 users and as many external certificates. */

import type { NewEvent } from '#consensus/event-log.ts';
import { encodeEvent } from '#domain/kernel/decider.ts';
import { userDecider, userStream } from '#domain/users/user.ts';
import { PARTNER } from './bench-gateway.ts';
import type { BenchRow } from './bench-row.ts';
import { byOperator, record } from './bulk-events.ts';
import { type Costs, carry, mailCost, slopeRow, type Traffic } from './growth-cost.ts';
import { BY_SMIME, growthStand } from './growth-stand.ts';
import { addPartners, addressOfPartner, trustedAuthority } from './many-partners.ts';
import { textMessage } from './sample-messages.ts';
import { scaled } from './scale.ts';

const SIZES = [3000, 30_000].map(scaled);
const MAILS = 400;

const userAddress = (n: number): string => `person-${n}@example.org`;

function enrolment(n: number): NewEvent {
  const address = userAddress(n);
  const user = { address, name: `Person ${n}`, language: 'en', at: Date.now() } as const;
  const event = encodeEvent(userDecider, { type: 'PersonEnrolled', ...user });
  return { ...byOperator(), stream: userStream(address), ...event };
}

const between = (from: string, to: string): Traffic => ({
  from,
  to: [to],
  mail: textMessage(from, [to]),
  mails: MAILS,
});

export async function bench(): Promise<BenchRow[]> {
  await using stand = await growthStand();
  const authority = await trustedAuthority(stand.gateway);
  const out: Costs = new Map();
  const incoming: Costs = new Map();
  let known = 0;
  for (const size of SIZES) {
    await record(stand.gateway, known, size, enrolment);
    await addPartners(stand.gateway, authority, known, size);
    known = size;
    // Restart to reach a steady state: the work that follows a large import is finished, and startup reads a
    // snapshot.
    await stand.gateway.stop();
    await stand.gateway.start();
    const toPartner = between(BY_SMIME, addressOfPartner(size - 1));
    const toUser = { ...between(PARTNER, userAddress(size - 1)), isIncoming: true };
    for (const traffic of [toPartner, toUser]) await carry(stand, traffic);
    out.set(size, await mailCost(`${size} internal and external users, S/MIME`, stand, toPartner));
    incoming.set(size, await mailCost(`${size} internal and external users, incoming`, stand, toUser));
  }
  return [
    slopeRow('internal and external users, S/MIME', out),
    slopeRow('internal and external users, incoming', incoming),
  ];
}
