/**
 * A scaling benchmark: a message and a search at a gateway with five weeks or a year of traces, at 200 messages per
 * day.
 */

import { PARTNER, SENDER } from './bench-gateway.ts';
import type { BenchRow } from './bench-row.ts';
import { type Costs, mailCost, sendTraffic, slopeRow } from './growth-cost.ts';
import { measureCost } from './processor-time.ts';
import { textMessage } from './sample-messages.ts';
import { scaled } from './scale.ts';
import { startScalingGateway } from './scaling-gateway.ts';
import { appendTraces, question } from './traces.ts';

const MAILS_A_DAY = scaled(200);
const DAYS = [36, 365];
const DAY_MS = 86_400_000;
const MAILS = 500;
const QUESTIONS = 140;

export async function bench(): Promise<BenchRow[]> {
  await using testbed = await startScalingGateway();
  const { gateway } = testbed;
  const traffic = { from: SENDER, to: [PARTNER], mail: textMessage(SENDER, [PARTNER]), mails: MAILS };
  const mail: Costs = new Map();
  const search: Costs = new Map();
  const timing = { startMs: Date.now() - Math.max(...DAYS) * DAY_MS, minIntervalMs: DAY_MS / MAILS_A_DAY };
  let known = 0;
  await sendTraffic(testbed, traffic);
  for (const days of DAYS) {
    const mails = days * MAILS_A_DAY;
    await appendTraces(gateway.layout.trace, known, mails, timing);
    known = mails;
    await gateway.admin.query('mails.list', {}); // Returns once all traces are indexed.
    await sendTraffic(testbed, traffic);
    mail.set(days, await mailCost(`${days} days of traces, a message`, testbed, traffic));
    const runSearches = async (): Promise<void> => {
      for (let n = 0; n < QUESTIONS; n++) await gateway.admin.query('mails.list', question(n, mails, timing));
    };
    search.set(days, await measureCost(`${days} days of traces, a search`, gateway, QUESTIONS, runSearches));
  }
  return [slopeRow('days of traces, a message', mail), slopeRow('days of traces, a search', search)];
}
