/** Operator sign-in settings: the policy, the identity provider and the break-glass account. */
import { canonicalJson } from '#domain/kernel/canonical-json.ts';
import { accept, type Decider, refuse, type Timed } from '#domain/kernel/decider.ts';

export const SIGN_IN_STREAM = 'sign-in';

export interface SignInPolicy {
  /** Operators who sign in with a password must first set up two-factor authentication. */
  readonly secondFactor: boolean;
  /** Operators must re-authenticate before dangerous actions. */
  readonly confirmDangerous: boolean;
  /** How long a generated password can be used to sign in. 0: it does not expire. */
  readonly initialPasswordHours: number;
  /** The rate limit for each operator and each API token, on each gateway. 0: no limit. */
  readonly callsPerMinute: number;
}

/** The optional fields need schema 2, so they are recorded only when they are set. */
export interface RecordedSignInPolicy extends Pick<SignInPolicy, 'secondFactor' | 'confirmDangerous'> {
  readonly initialPasswordHours?: number;
  readonly callsPerMinute?: number;
  /** The gateway was first started in demo mode. It requires two-factor authentication once it has left that mode. */
  readonly secondFactorAfterDemo?: boolean;
}

export const NEW_GATEWAY_POLICY: SignInPolicy = {
  secondFactor: true,
  confirmDangerous: true,
  initialPasswordHours: 72, // Covers a weekend.
  callsPerMinute: 3_000,
};

export function effectiveSignInPolicy(recorded: RecordedSignInPolicy, isDemo: boolean): SignInPolicy {
  const { confirmDangerous, initialPasswordHours = 0, callsPerMinute = 0, secondFactorAfterDemo } = recorded;
  const secondFactor = recorded.secondFactor || (secondFactorAfterDemo === true && !isDemo);
  return { secondFactor, confirmDangerous, initialPasswordHours, callsPerMinute };
}

/** Present in `SignInProviderSet` from schema 2 on. */
export interface ProviderRequirements {
  /** Ask the provider periodically whether linked operators are still enabled and still have a role. */
  readonly checkAccounts: boolean;
  /** How long an operator's API tokens keep working after the provider's last confirmation. */
  readonly graceHours: number;
  /** The ID token must have one of these `acr` values. Empty for any. */
  readonly acr: readonly string[];
  /** The ID token must have one of these `amr` values. Empty for any. */
  readonly amr: readonly string[];
}

const DEFAULT_REQUIREMENTS: ProviderRequirements = { checkAccounts: false, graceHours: 24, acr: [], amr: [] };

/** Fills in missing values from `base` or from the defaults. */
export const resolveProviderRequirements = (
  overrides: { readonly [Key in keyof ProviderRequirements]?: ProviderRequirements[Key] | undefined },
  base = DEFAULT_REQUIREMENTS,
): ProviderRequirements => ({
  checkAccounts: overrides.checkAccounts ?? base.checkAccounts,
  graceHours: overrides.graceHours ?? base.graceHours,
  acr: overrides.acr ?? base.acr,
  amr: overrides.amr ?? base.amr,
});

/** Leaves out requirements that are all at their defaults, so that older versions can read the event. */
function omitDefaultRequirements(provider: Provider): Provider {
  const { checkAccounts: _checkAccounts, graceHours: _graceHours, acr: _acr, amr: _amr, ...rest } = provider;
  const requirements = resolveProviderRequirements(provider);
  return isDeepEqual(requirements, DEFAULT_REQUIREMENTS) ? rest : { ...rest, ...requirements };
}

/** OpenID Connect. */
export interface Provider extends Partial<ProviderRequirements> {
  /** Shown on the button of the sign-in page. */
  readonly name: string;
  readonly issuer: string;
  readonly clientId: string;
  /** Sealed. */
  readonly secret: string;
  /** The CAs (PEM) to trust for the provider's certificate. Empty for the built-in CAs. */
  readonly trust: string;
  /** The admin UI's origins. Browsers are redirected back only to these. */
  readonly pages: readonly string[];
  readonly scopes: string;
  /** The claim that sets the roles at each sign-in. Empty if roles are assigned locally. */
  readonly rolesClaim: string;
  readonly roles: readonly { readonly value: string; readonly role: string }[];
}

export type SignInCommand = Timed<
  | { type: 'SetPolicy'; policy: RecordedSignInPolicy }
  | { type: 'SetProvider'; provider: Provider | null }
  | { type: 'SetBreakGlassAccount'; operator: string }
  | { type: 'AcknowledgeBreakGlass'; sessions: readonly string[] }
>;

export type SignInEvent = Timed<
  | { type: 'SignInPolicySet'; policy: RecordedSignInPolicy }
  | { type: 'SignInProviderSet'; provider: Provider }
  | { type: 'SignInProviderRemoved' }
  | { type: 'BreakGlassChosen'; operator: string }
  | { type: 'BreakGlassAcknowledged'; sessions: readonly string[] }
>;

export interface SignInSettings {
  readonly policy: RecordedSignInPolicy;
  readonly provider: Provider | null;
  /** The id of the break-glass operator. */
  readonly breakGlass: string | null;
  /** Break-glass sessions that have been reviewed. */
  readonly acknowledged: readonly string[];
}

const isDeepEqual = (a: object | null, b: object | null): boolean =>
  canonicalJson({ value: a }).join() === canonicalJson({ value: b }).join();

export const signInDecider: Decider<SignInCommand, SignInEvent, SignInSettings, 'already-exists'> = {
  // Everything is off by default, so that scripts keep working after an upgrade.
  initialState: {
    policy: { secondFactor: false, confirmDangerous: false },
    provider: null,
    breakGlass: null,
    acknowledged: [],
  },
  schemas: {
    SignInPolicySet: 2,
    SignInProviderSet: 2,
    SignInProviderRemoved: 1,
    BreakGlassChosen: 1,
    BreakGlassAcknowledged: 1,
  },
  minSchemaVersion(event) {
    if (event.type === 'SignInProviderSet') return 'checkAccounts' in event.provider ? 2 : 1;
    if (event.type !== 'SignInPolicySet') return 1;
    const { initialPasswordHours, callsPerMinute, secondFactorAfterDemo } = event.policy;
    return initialPasswordHours || callsPerMinute || secondFactorAfterDemo ? 2 : 1;
  },

  decide(command, settings) {
    const { at } = command;
    switch (command.type) {
      case 'SetPolicy': {
        const { secondFactor, confirmDangerous, initialPasswordHours, callsPerMinute } = command.policy;
        const policy = {
          secondFactor,
          confirmDangerous,
          ...(initialPasswordHours ? { initialPasswordHours } : {}),
          ...(callsPerMinute ? { callsPerMinute } : {}),
          ...(command.policy.secondFactorAfterDemo && { secondFactorAfterDemo: true }),
        };
        return isDeepEqual(policy, settings.policy)
          ? accept()
          : accept({ type: 'SignInPolicySet', policy, at });
      }
      case 'SetProvider': {
        const provider = command.provider && omitDefaultRequirements(command.provider);
        if (isDeepEqual(provider, settings.provider)) return accept();
        if (provider === null) return accept({ type: 'SignInProviderRemoved', at });
        return accept({ type: 'SignInProviderSet', provider, at });
      }
      case 'SetBreakGlassAccount':
        if (settings.breakGlass === command.operator) return accept();
        // The previous account would remain an administrator whose use raises no alert.
        if (settings.breakGlass !== null) return refuse('already-exists');
        return accept({ type: 'BreakGlassChosen', operator: command.operator, at });
      case 'AcknowledgeBreakGlass': {
        const sessions = command.sessions.filter((id) => !settings.acknowledged.includes(id));
        return sessions.length === 0 ? accept() : accept({ type: 'BreakGlassAcknowledged', sessions, at });
      }
    }
  },

  evolve(settings, event) {
    switch (event.type) {
      case 'SignInPolicySet':
        return { ...settings, policy: event.policy };
      case 'SignInProviderSet':
        return { ...settings, provider: event.provider };
      case 'SignInProviderRemoved':
        return { ...settings, provider: null };
      case 'BreakGlassChosen':
        return { ...settings, breakGlass: event.operator };
      case 'BreakGlassAcknowledged':
        return { ...settings, acknowledged: [...settings.acknowledged, ...event.sessions] };
    }
  },
};
