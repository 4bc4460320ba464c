/**
 * The measurement shared by the scaling benchmarks: CPU time per message across all gateway processes, and how it
 * scales.
 */
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { type BenchRow, digits, figureRow, median } from './bench-row.ts';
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

function getSlope(costs: Costs): number {
  const [[small, little], [large, much]] = [...costs] as [[number, number], [number, number]];
  return Math.log(much / little) / Math.log(large / small);
}

/**
 * The exponent: 1 if the cost grows linearly with the size, 0 if it is constant. Each round has its own, because the
 * machine's speed may change between rounds.
 */
export function slopeRow(what: string, ...rounds: readonly Costs[]): BenchRow {
  const steps = [...rounds[0]!.keys()].map(
    (size) => `${digits(median(rounds.map((costs) => costs.get(size)!)))} ms at ${size.toLocaleString('en')}`,
  );
  return figureRow('P27', `by ${what}: ${steps.join(', ')}`, '', rounds.map(getSlope));
}
