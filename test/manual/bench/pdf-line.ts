/**
 * P9 through the whole gateway: SMTP receipt, password lookup, PDF rendering and encryption, queueing and delivery. The
 * time per stage is read from the journal of `protect`.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Gateway } from '../../support/gateway/run-gateway.ts';
import { until } from '../../support/gateway/until.ts';
import { benchGateway, PARTNER, protectedBy, SENDER } from './bench-gateway.ts';
import { type CountingSink, countingSink, throughput } from './mail-load.ts';

const MAILS = 150; // A second or two.
const WARM_UP_MAILS = 100; // Loads the fonts, warms up the code and generates the password.
const TRACED = 25;
const NOTICE_MS = 30_000;

export interface PdfLine {
  /** Messages per second, from the first byte sent to the last arrival at the next hop. */
  perSecond(): Promise<number>;
  /** Milliseconds per stage, averaged over the most recent messages. */
  stages(): ReadonlyMap<string, number>;
  stop(): Promise<void>;
}

/** `file` is the message to send, in the format that smtp-source expects. */
export async function pdfLine(file: string): Promise<PdfLine> {
  const sink = await countingSink();
  const gateway = await benchGateway(sink.port, protectedBy('pdf')).catch(async (error: Error) => {
    await sink.stop();
    throw error;
  });
  await sent(gateway, sink, file, 1); // The first message generates the password, and its sender is notified.
  await until(
    () => sink.count() === 2,
    NOTICE_MS,
    () => 'no notice to the sender',
  );
  await sent(gateway, sink, file, WARM_UP_MAILS);
  return {
    perSecond: () => sent(gateway, sink, file, MAILS),
    stages: () => stagesOf(gateway),
    async stop() {
      await gateway.remove();
      await sink.stop();
    },
  };
}

const sent = (gateway: Gateway, sink: CountingSink, file: string, mails: number): Promise<number> =>
  throughput({
    port: gateway.insidePort,
    sink,
    mails,
    from: SENDER,
    to: PARTNER,
    keepConnections: true,
    file,
  });

/** Reads the most recently processed messages from the journal of `protect`. */
function stagesOf({ layout }: Gateway): ReadonlyMap<string, number> {
  type Decided = { event: string; stages?: { stage: string; us: number }[] };
  const names = readdirSync(layout.trace).filter((name) => /^protect.*\.jsonl$/.test(name));
  const lines = names.flatMap((name) => readFileSync(join(layout.trace, name), 'utf8').trim().split('\n'));
  const decided = lines.map((line) => JSON.parse(line) as Decided).filter(({ event }) => event === 'decided');
  const last = decided.slice(-TRACED).map(({ stages = [] }) => stages);
  if (last.length === 0) throw new Error('no mail was traced');
  const sums = new Map<string, number>();
  for (const { stage, us } of last.flat()) sums.set(stage, (sums.get(stage) ?? 0) + us);
  return new Map([...sums].map(([stage, us]) => [stage, us / last.length / 1000]));
}
