/**
 * The daily quarantine digest for administrators: its schedule, its recipients and the last day it was sent. Disabled
 * by default. The gateway that records a day sends that day's digest, so a cluster sends it only once.
 *
 * Stream `held-digest`. In stored names, "held" means quarantined.
 */
import { accept, type Decider, refuse, type Timed } from '#domain/kernel/decider.ts';

export const QUARANTINE_DIGEST_STREAM = 'held-digest';

const ADDRESSES_MAX = 20;

export interface DigestSettings {
  /** The local time in `zone`, such as `08:00`. */
  readonly time: string;
  /** `Europe/Berlin` */
  readonly zone: string;
  readonly to: readonly string[];
}

/** The local date and time in that zone. */
export interface WallTime {
  /** `2026-12-20` */
  readonly day: string;
  /** `08:00` */
  readonly time: string;
}

export type QuarantineDigestCommand = Timed<
  /** `setAt` is the local time of the change. Null `settings` disable the digest. */
  | { type: 'SetQuarantineDigest'; settings: DigestSettings | null; setAt: WallTime }
  /** Records that the digest for `day` is being sent. `mails` counts the quarantined messages. */
  | { type: 'RecordDigestSent'; day: string; mails: number }
>;

export type QuarantineDigestEvent = Timed<
  | { type: 'HeldDigestSet'; settings: DigestSettings | null; setAt: WallTime }
  | { type: 'HeldDigestSent'; day: string; mails: number }
>;

export interface QuarantineDigestState {
  readonly settings: DigestSettings | null;
  /** The last day for which no digest is due any more. */
  readonly day: string;
}

export const quarantineDigestDecider: Decider<
  QuarantineDigestCommand,
  QuarantineDigestEvent,
  QuarantineDigestState,
  'malformed'
> = {
  initialState: { settings: null, day: '' },
  schemas: { HeldDigestSet: 1, HeldDigestSent: 1 },

  decide(command, state) {
    if (command.type === 'RecordDigestSent') {
      const { day, mails, at } = command;
      if (state.settings === null || day <= state.day) return accept();
      return accept({ type: 'HeldDigestSent', day, mails, at });
    }
    const { settings, setAt, at } = command;
    if (settings !== null) {
      const isValidTime = /^(?:[01]\d|2[0-3]):[0-5]\d$/.test(settings.time);
      if (!isValidTime || settings.to.length === 0 || settings.to.length > ADDRESSES_MAX)
        return refuse('malformed');
    }
    if (JSON.stringify(settings) === JSON.stringify(state.settings)) return accept();
    return accept({ type: 'HeldDigestSet', settings, setAt, at });
  },

  evolve(state, event) {
    if (event.type === 'HeldDigestSent') return { ...state, day: event.day };
    const { settings, setAt } = event;
    // If today's time has already passed, the first digest is sent tomorrow.
    const hasPassed = settings !== null && setAt.time >= settings.time;
    return { settings, day: hasPassed && setAt.day > state.day ? setAt.day : state.day };
  },
};

export const isDigestDue = ({ settings, day }: QuarantineDigestState, now: WallTime): boolean =>
  settings !== null && now.day > day && now.time >= settings.time;
