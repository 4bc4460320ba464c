/** P27: a message and a search at a gateway with between a day and a year of traces, at a thousand messages per day. */
import { PARTNER, SENDER } from './bench-gateway.ts';
import type { BenchRow } from './bench-row.ts';
import { type Costs, carry, mailCost, mailOf, slopeRow } from './growth-cost.ts';
import { onStand } from './growth-stand.ts';
import { costOf } from './processor-time.ts';
import { appendTraces, question } from './traces.ts';

const MAILS_A_DAY = 1000;
const DAYS = [1, 36, 365];
const DAY_MS = 86_400_000;
const MAILS = 500;
const QUESTIONS = 140;

export function bench(): Promise<BenchRow[]> {
  return onStand(async (stand) => {
    const { gateway } = stand;
    const traffic = { from: SENDER, to: [PARTNER], mail: mailOf(SENDER, [PARTNER]), mails: MAILS };
    const [mail, search]: [Costs, Costs] = [new Map(), new Map()];
    const timing = { startMs: Date.now() - Math.max(...DAYS) * DAY_MS, everyMs: DAY_MS / MAILS_A_DAY };
    let known = 0;
    await carry(stand, traffic);
    for (const days of DAYS) {
      const mails = days * MAILS_A_DAY;
      await appendTraces(gateway.layout.trace, known, mails, timing);
      known = mails;
      await gateway.admin.query('mails.list', {}); // Returns once all traces are indexed.
      await carry(stand, traffic);
      mail.set(days, await mailCost(`${days} days of traces, a mail`, stand, traffic));
      const ask = async (): Promise<void> => {
        for (let n = 0; n < QUESTIONS; n++)
          await gateway.admin.query('mails.list', question(n, mails, timing));
      };
      search.set(days, await costOf(`${days} days of traces, a search`, gateway, QUESTIONS, ask));
    }
    return [slopeRow('days of traces, a mail', mail), slopeRow('days of traces, a search', search)];
  });
}
