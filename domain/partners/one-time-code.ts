/**
 * Counts the uses of a short secret, which is safe only because guesses are limited: a one-time code, or a short initial
 * password. A guess is recorded before its result is revealed, so concurrent guesses gain nothing. A refusal records
 * nothing, so visitors cannot fill the event log.
 *
 * Stream `one-time-code/<keyed digest of what the secret is for>`. The events contain no personal data and no secret.
 */
import { accept, type Decider, type Instant, refuse, type Timed } from '#domain/kernel/decider.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';

export const oneTimeCodeStream = (digest: string): string => `one-time-code/${digest}`;

export const CODE_DIGITS = 8;
export const CODE_VALID_MINUTES = 10; // Long enough for a retry after greylisting.
const GUESSES_PER_CODE = 5;
const GUESSES_PER_PASSWORD = 100; // NIST SP 800-63B §5.2.2.
/** Limits on the codes sent since the last successful sign-in. */
const SENDING_LIMITS = [
  { count: 5, periodMs: HOUR_MS },
  { count: 10, periodMs: DAY_MS },
] as const;

/** The gateways derive a code from its `id` and a cluster secret. */
export type OneTimeCodeCommand = Timed<
  /** Renews a code that is still valid, so that it does not matter which of several messages the user reads. */
  | { type: 'IssueCode'; id: string }
  | { type: 'TryCode'; id: string; isCorrect: boolean }
  | { type: 'TryShortPassword'; isCorrect: boolean }
>;

export type OneTimeCodeEvent = Timed<
  | { type: 'OneTimeCodeIssued'; id: string }
  | { type: 'OneTimeCodeAccepted' }
  | { type: 'OneTimeCodeRejected' }
>;

export interface OneTimeCode {
  /** The latest code, or empty once it has been used. */
  readonly id: string;
  /** When codes were issued since the last success, within a day of the latest; oldest first. */
  readonly issuedAt: readonly Instant[];
  /** Wrong guesses at the latest code, or at the password. */
  readonly failures: number;
}

const isValid = ({ id, issuedAt, failures }: OneTimeCode, at: Instant): boolean =>
  id !== '' && failures < GUESSES_PER_CODE && at < (issuedAt.at(-1) ?? 0) + CODE_VALID_MINUTES * MINUTE_MS;

/** The milliseconds until another code may be issued, or 0. */
export const codeCooldownMs = ({ issuedAt }: OneTimeCode, at: Instant): number =>
  Math.max(
    0,
    ...SENDING_LIMITS.map(({ count, periodMs }) => (issuedAt.at(-count) ?? -periodMs) + periodMs - at),
  );

export const oneTimeCodeDecider: Decider<
  OneTimeCodeCommand,
  OneTimeCodeEvent,
  OneTimeCode,
  'too-many' | 'expired'
> = {
  initialState: { id: '', issuedAt: [], failures: 0 },
  schemas: { OneTimeCodeIssued: 1, OneTimeCodeAccepted: 1, OneTimeCodeRejected: 1 },

  decide(command, code) {
    const { at } = command;
    if (command.type === 'IssueCode') {
      if (codeCooldownMs(code, at) > 0) return refuse('too-many');
      return accept({ type: 'OneTimeCodeIssued', id: isValid(code, at) ? code.id : command.id, at });
    }
    const canGuess =
      command.type === 'TryCode'
        ? command.id === code.id && isValid(code, at)
        : code.failures < GUESSES_PER_PASSWORD;
    if (!canGuess) return refuse('expired');
    return accept({ type: command.isCorrect ? 'OneTimeCodeAccepted' : 'OneTimeCodeRejected', at });
  },

  evolve(code, event) {
    switch (event.type) {
      case 'OneTimeCodeIssued': {
        const { id, at } = event;
        // Events recorded offline can arrive out of order.
        const issuedAt = [...code.issuedAt.filter((time) => time > at - DAY_MS), at].sort((a, b) => a - b);
        return { id, issuedAt, failures: id === code.id ? code.failures : 0 };
      }
      case 'OneTimeCodeAccepted':
        return oneTimeCodeDecider.initialState;
      case 'OneTimeCodeRejected':
        return { ...code, failures: code.failures + 1 };
    }
  },
};
