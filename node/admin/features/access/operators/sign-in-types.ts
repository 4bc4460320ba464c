/** How operators sign in, for the management. No secret leaves here but the break-glass password, once. */
import type { Provider, SignInPolicy } from '#domain/admin/operators/sign-in-settings.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { SignInProjection } from '#projections/sign-in.ts';
import type { SessionRow } from './sessions.ts';

export interface Factors {
  readonly appSinceMs: number | null;
  readonly passkeys: readonly { id: string; name: string; page: string; sinceMs: number }[];
  /** Those that are not used yet. */
  readonly recoveryCodes: number;
}

export function factorsOf(signIn: SignInProjection, operator: string): Factors {
  const { app, passkeys, recovery } = signIn.credentialsOf(operator);
  return {
    appSinceMs: app?.at ?? null,
    passkeys: passkeys.map(({ id, name, origin, at }) => ({ id, name, page: origin, sinceMs: at })),
    recoveryCodes: recovery.length,
  };
}

export type ProviderSettings = Omit<Provider, 'secret'>;

export interface SignInState {
  readonly policy: SignInPolicy;
  readonly provider: ProviderSettings | null;
  readonly breakGlass: { readonly id: string; readonly enabled: boolean } | null;
  /** Sign-ins of the break-glass account that nobody has acknowledged. */
  readonly breakGlassUses: readonly SessionRow[];
  /** All operators but the break-glass account. `subject`: who they are at the provider. */
  readonly accounts: readonly (Factors & { id: string; enabled: boolean; subject: string | null })[];
}

export interface SignInService {
  state(): Promise<SignInState>;
  /** What is left out stays. */
  setPolicy(change: { [Key in keyof SignInPolicy]?: boolean | undefined }, by: Actor): Promise<SignInPolicy>;
  /** Asks the provider first. Without `secret` the one before stays, if the issuer does. */
  setProvider(settings: ProviderSettings & { secret?: string | undefined }, by: Actor): Promise<void>;
  removeProvider(by: Actor): Promise<void>;
  /** Null: the operator signs in with the password again. */
  bind(request: { id: string; subject: string | null }, by: Actor): Promise<void>;
  removeFactor(request: { id: string; factor: string }, by: Actor): Promise<void>;
  sessions(): Promise<readonly SessionRow[]>;
  endSession(id: string, by: Actor): Promise<{ isEverywhere: boolean }>;
  /** Makes the account, or gives it another password. */
  makeBreakGlass(by: Actor): Promise<{ id: string; password: string }>;
  /** Without `sessions`: all uses until now. Gives those that it has acknowledged. */
  acknowledge(sessions: readonly string[] | undefined, by: Actor): Promise<readonly SessionRow[]>;
}
