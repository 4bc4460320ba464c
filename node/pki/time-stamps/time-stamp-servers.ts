/**
 * Time stamps for signatures that are being made: of the first server that gives a good one. A server that failed is left
 * alone for a while, so that only few mails wait for it in vain.
 */
import type { Log } from '#node/platform/runtime/log.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { askTimeStamp, type TimeStampPorts } from './request-time-stamp.ts';

/** Gets a time stamp for a signature from one of the servers that are set. */
export type AnswerTimeStamp = (question: TimeStampQuestion) => Promise<TimeStampAnswer>;

/** A time stamp for a signature that is being made. */
export interface TimeStampQuestion {
  readonly signature: Uint8Array;
  /** Of the mail. */
  readonly receivedAtMs: number;
}

export type TimeStampAnswer =
  | { readonly token: Uint8Array }
  /** `isLate`: the mail has waited long enough. */
  | { readonly token: null; readonly why: string; readonly isLate: boolean };

/** A restart or a short outage passes; then the sender learns that the mail has not left. */
const WAIT_MS_MAX = 3_600_000;
const REST_MS_MIN = 5_000;
const REST_MS_MAX = 60_000;

interface Rest {
  readonly untilMs: number;
  readonly forMs: number;
  readonly why: string;
}

interface TimeStampsPorts extends TimeStampPorts {
  readonly models: Pick<ReadModels, 'timeStamps'>;
  readonly log: Log;
}

export function timeStamps(ports: TimeStampsPorts): AnswerTimeStamp {
  const { models, log, nowMs } = ports;
  /** By the version of the settings, too: what an operator has corrected is tried at once. */
  const resting = new Map<string, Rest>();

  return async ({ signature, receivedAtMs }) => {
    const { servers, version } = models.timeStamps;
    const whys: string[] = [];
    for (const server of servers) {
      const name = `${version} ${server.url}`;
      const rest = resting.get(name);
      if (rest && nowMs() < rest.untilMs) {
        whys.push(`${server.url}: ${rest.why}`);
        continue;
      }
      const end = await askTimeStamp(ports, server, signature);
      if (end.kind === 'stamped') {
        resting.delete(name);
        return { token: end.token };
      }
      log.warn({ url: server.url, why: end.why }, 'no time stamp');
      const forMs = Math.min((rest?.forMs ?? REST_MS_MIN / 2) * 2, REST_MS_MAX);
      resting.set(name, { untilMs: nowMs() + forMs, forMs, why: end.why });
      whys.push(`${server.url}: ${end.why}`);
    }
    const why = whys.join('; ') || 'no time stamp server is set';
    return { token: null, why, isLate: nowMs() - receivedAtMs > WAIT_MS_MAX };
  };
}
