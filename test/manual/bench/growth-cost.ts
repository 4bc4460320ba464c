/**
 * The measurement shared by the scaling benchmarks: CPU time per message across all gateway processes, and how it
 * scales.
 */
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { type BenchRow, digits, figureRow } from './bench-row.ts';
import { measureCost } from './processor-time.ts';
import { scaled } from './scale.ts';
import { type Load, repeated, sendLoad, type TimedSink } from './timed-load.ts';

const CONNECTIONS = 4;

/** A gateway, and the server behind it. */
export interface Testbed {
  readonly gateway: Gateway;
  readonly sink: TimedSink;
}

export interface Traffic extends Pick<Load, 'from' | 'to' | 'perSecond' | 'arrivesAs'> {
  readonly mail: Buffer;
  readonly mails: number;
  readonly isIncoming?: boolean;
}

export async function sendTraffic({ gateway, sink }: Testbed, traffic: Traffic): Promise<void> {
  const port = traffic.isIncoming ? gateway.outsidePort : gateway.insidePort;
  const messages = repeated(traffic.mail, scaled(traffic.mails));
  await sendLoad(sink, { ...traffic, port, messages, connections: CONNECTIONS });
}

export const mailCost = (what: string, testbed: Testbed, traffic: Traffic): Promise<number> =>
  measureCost(what, testbed.gateway, scaled(traffic.mails), () => sendTraffic(testbed, traffic));

/** Milliseconds at two sizes, the smaller first. */
export type Costs = Map<number, number>;

/** The exponent: 1 if the cost grows linearly with the size, 0 if it is constant. */
export function slopeRow(what: string, costs: Costs): BenchRow {
  const [[small, little], [large, much]] = [...costs] as [[number, number], [number, number]];
  const steps = [...costs].map(([size, ms]) => `${digits(ms)} ms at ${size.toLocaleString('en')}`);
  const slope = Math.log(much / little) / Math.log(large / small);
  return figureRow('P27', `by ${what}: ${steps.join(', ')}`, '', [slope]);
}
