/**
 * The last known status of a linked operator's account at the identity provider. Each sign-in yields a grant, whose refresh
 * token lets the gateway recheck the account until the provider rejects the token.
 */
import { accept, type Decider, type Instant, type Timed } from '#domain/kernel/decider.ts';
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';

/** One stream per day, because appending reads the stream, and checks continue for as long as the operator has tokens. */
export const grantStream = (operator: string, at: Instant): string =>
  `provider-grant/${operator}/${Math.floor(at / DAY_MS)}`;

/** How long sessions outlast the provider's last confirmation. */
export const SESSION_GRACE_HOURS = 4;
export const SESSION_GRACE_MS = SESSION_GRACE_HOURS * HOUR_MS;

export interface Grant {
  readonly id: string;
  readonly issuer: string;
  readonly clientId: string;
  readonly subject: string;
  /** Sealed. Null if the provider issued none. */
  readonly refreshToken: string | null;
  /** Whether the roles claim came in the ID token, rather than from the UserInfo endpoint. */
  readonly hasRolesInIdToken: boolean;
  /** The granted scope, if it is to be repeated with each refresh. */
  readonly scope?: string | undefined;
}

/** These record what has already happened, so commands and events are the same. A gateway may record them late. */
export type GrantEvent = Timed<
  { readonly operator: string } & (
    | { type: 'ProviderGrantReceived'; grant: Grant }
    /** `refreshToken` is present if it replaces the previous one. */
    | { type: 'ProviderAccountConfirmed'; grantId: string; refreshToken?: string }
    | { type: 'ProviderCheckFailed'; grantId: string; problem: string; refreshToken?: string }
    /** `grantId` is null if a sign-in revealed that the operator has no role. */
    | { type: 'ProviderAccountRefused'; grantId: string | null; problem: string }
  )
>;

export interface ProviderAccount {
  readonly grant: (Grant & { readonly tokenAt: Instant }) | null;
  /** The last recorded sign-in or successful check; 0 if there is none. */
  readonly confirmedAt: Instant;
  /** The first of the checks that have failed since then. */
  readonly failure: { readonly at: Instant; readonly problem: string } | null;
  /** The provider's reason, until the operator signs in again. */
  readonly refusal: string | null;
  /** Sessions opened before this time are permanently invalid. */
  readonly refusedAt: Instant;
}

export const grantDecider: Decider<GrantEvent, GrantEvent, ProviderAccount> = {
  initialState: { grant: null, confirmedAt: 0, failure: null, refusal: null, refusedAt: 0 },
  schemas: {
    ProviderGrantReceived: 1,
    ProviderAccountConfirmed: 1,
    ProviderCheckFailed: 1,
    ProviderAccountRefused: 1,
  },

  decide: (event) => accept(event),

  evolve(account, event) {
    const { at } = event;
    if (event.type === 'ProviderGrantReceived') {
      // A sign-in on a gateway without a majority must not undo a later refusal.
      if (at < account.refusedAt) return account;
      const confirmedAt = Math.max(at, account.confirmedAt);
      return {
        ...account,
        grant: { ...event.grant, tokenAt: at },
        confirmedAt,
        failure: null,
        refusal: null,
      };
    }
    // The operator signed in again while the previous grant was being checked.
    if (event.grantId !== null && event.grantId !== account.grant?.id) return account;
    if (event.type === 'ProviderAccountRefused') {
      const refusedAt = Math.max(at, account.refusedAt);
      return { ...account, grant: null, failure: null, refusal: event.problem, refusedAt };
    }
    const { refreshToken } = event;
    const grant = account.grant && { ...account.grant, ...(refreshToken && { refreshToken, tokenAt: at }) };
    return event.type === 'ProviderAccountConfirmed'
      ? { ...account, grant, confirmedAt: at, failure: null }
      : { ...account, grant, failure: account.failure ?? { at, problem: event.problem } };
  },
};
