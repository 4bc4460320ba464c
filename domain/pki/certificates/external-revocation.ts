/**
 * The attempts to have an external CA revoke a certificate that it issued for one of our users. That a revocation is due
 * follows from other events: the user has left, or the certificate was revoked on the gateway.
 *
 * Stream `external-revocation/<sha256>`.
 */
import { accept, type Decider, type Instant, type Timed } from '#domain/kernel/decider.ts';
import { DAY_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';

export const externalRevocationStream = (sha256: string): string => `external-revocation/${sha256}`;

/** `operator`: it was revoked by other means, such as the CA's website. */
type ConfirmedBy = 'ca' | 'operator';

type RevocationCommand = Timed<
  | { type: 'ConfirmExternalRevocation'; by: ConfirmedBy }
  /** `askAt` is the earliest time for the next attempt. */
  | { type: 'FailExternalRevocation'; problem: string; askAt: Instant }
>;

type RevocationEvent = Timed<
  | { type: 'ExternalRevocationConfirmed'; by: ConfirmedBy }
  /** `why` is the error message, and `askAt` the time of the next attempt. */
  | { type: 'ExternalRevocationFailed'; why: string; askAt: Instant }
>;

export type ExternalRevocation =
  | { readonly status: 'none' }
  | { readonly status: 'failed'; readonly why: string; readonly askAt: Instant; readonly failures: number }
  | { readonly status: 'confirmed'; readonly by: ConfirmedBy };

const failureCount = (state: ExternalRevocation): number => (state.status === 'failed' ? state.failures : 0);

export const externalRevocationDecider: Decider<RevocationCommand, RevocationEvent, ExternalRevocation> = {
  initialState: { status: 'none' },
  schemas: { ExternalRevocationConfirmed: 1, ExternalRevocationFailed: 1 },

  decide(command, state) {
    const { at } = command;
    if (state.status === 'confirmed') return accept();
    if (command.type === 'ConfirmExternalRevocation')
      return accept({ type: 'ExternalRevocationConfirmed', by: command.by, at });
    const waitMs = Math.max(MINUTE_MS * 2 ** failureCount(state), command.askAt - at);
    const askAt = at + Math.min(waitMs, DAY_MS);
    return accept({ type: 'ExternalRevocationFailed', why: command.problem, askAt, at });
  },

  evolve: (state, event) =>
    event.type === 'ExternalRevocationConfirmed'
      ? { status: 'confirmed', by: event.by }
      : { status: 'failed', why: event.why, askAt: event.askAt, failures: failureCount(state) + 1 },
};
