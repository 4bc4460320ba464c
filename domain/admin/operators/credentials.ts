/**
 * An operator's credentials other than the password: an authenticator app, passkeys, recovery codes, and their identity
 * at the company's identity provider.
 *
 * Stream `operator-credentials/<id>`. Using a code is an event, so the expected version ensures that only one gateway
 * accepts it.
 */
import { accept, type Decider, type Instant, refuse, type Timed } from '#domain/kernel/decider.ts';

export const credentialsStream = (operatorId: string): string => `operator-credentials/${operatorId}`;

const PASSKEYS_MAX = 10; // A phone, a laptop and security keys, for each admin UI origin.
const RECENT_CHALLENGES_MAX = 50; // More than anyone signs during the few minutes a challenge is valid.

interface OperatorPasskey {
  readonly id: string;
  /** SubjectPublicKeyInfo, base64url. */
  readonly publicKey: string;
  readonly name: string;
  /** The admin UI origin where the passkey was registered. It is valid nowhere else. */
  readonly origin: string;
}

export interface Identity {
  readonly issuer: string;
  readonly subject: string;
}

/** The session that made the change. It stays valid; all the operator's other sessions end. */
interface SurvivingSession {
  /** The id of the session to keep, or null to end them all. */
  readonly keeps: string | null;
}

export type CredentialsCommand = Timed<
  | ({ type: 'AddApp'; secret: string; step: number } & FirstFactor)
  | ({ type: 'AddPasskey'; passkey: OperatorPasskey } & FirstFactor)
  | { type: 'ReplaceRecoveryCodes'; digests: readonly string[] }
  /** `factor`: `app`, `all`, or the id of a passkey. */
  | ({ type: 'RemoveFactor'; factor: string } & SurvivingSession)
  | { type: 'UseAppCode'; secret: string; step: number }
  | { type: 'UseRecoveryCode'; digest: string }
  | { type: 'UsePasskey'; id: string; challenge: string }
  | { type: 'Bind'; identity: Identity | null }
>;

/** `digests` are recovery code digests, stored only when the first factor is added. */
type FirstFactor = SurvivingSession & { readonly digests: readonly string[] };

export type CredentialsEvent = Timed<
  | ({ type: 'OperatorAppAdded'; secret: string; step: number } & SurvivingSession)
  | ({ type: 'OperatorPasskeyAdded'; passkey: OperatorPasskey } & SurvivingSession)
  | { type: 'OperatorRecoveryCodesMade'; digests: readonly string[] }
  | ({ type: 'OperatorFactorRemoved'; factor: string } & SurvivingSession)
  | { type: 'OperatorAppCodeUsed'; step: number }
  | { type: 'OperatorRecoveryCodeUsed'; digest: string }
  | { type: 'OperatorPasskeyUsed'; id: string; challenge: string }
  | { type: 'OperatorBound'; identity: Identity | null }
>;

export interface Credentials extends SurvivingSession {
  /** `secret` is sealed. */
  readonly app: { readonly secret: string; readonly usedStep: number; readonly at: Instant } | null;
  readonly passkeys: readonly (OperatorPasskey & { readonly at: Instant })[];
  /** SHA-256 digests of the unused recovery codes. */
  readonly recoveryCodeDigests: readonly string[];
  /** Digests of recently signed passkey challenges. */
  readonly challenges: readonly string[];
  readonly identity: Identity | null;
  /** Incremented by every change that ends sessions. */
  readonly generation: number;
}

type Refusal = 'already-exists' | 'unknown' | 'too-many' | 'used';

export const hasFactor = ({ app, passkeys }: Pick<Credentials, 'app' | 'passkeys'>): boolean =>
  app !== null || passkeys.length > 0;

const hasPasskey = ({ passkeys }: Credentials, id: string): boolean =>
  passkeys.some((passkey) => passkey.id === id);

function hasNamedFactor(credentials: Credentials, factor: string): boolean {
  if (factor === 'all') return hasFactor(credentials);
  return factor === 'app' ? credentials.app !== null : hasPasskey(credentials, factor);
}

export const credentialsDecider: Decider<CredentialsCommand, CredentialsEvent, Credentials, Refusal> = {
  initialState: {
    app: null,
    passkeys: [],
    recoveryCodeDigests: [],
    challenges: [],
    identity: null,
    generation: 0,
    keeps: null,
  },
  schemas: {
    OperatorAppAdded: 1,
    OperatorPasskeyAdded: 1,
    OperatorRecoveryCodesMade: 1,
    OperatorFactorRemoved: 1,
    OperatorAppCodeUsed: 1,
    OperatorRecoveryCodeUsed: 1,
    OperatorPasskeyUsed: 1,
    OperatorBound: 1,
  },

  decide(command, credentials) {
    const { at } = command;
    const initialRecoveryCodeEvents = ({ digests }: FirstFactor): CredentialsEvent[] =>
      hasFactor(credentials) ? [] : [{ type: 'OperatorRecoveryCodesMade', digests, at }];
    switch (command.type) {
      case 'AddApp': {
        const { secret, step, keeps } = command;
        if (credentials.app !== null) return refuse('already-exists');
        return accept(
          { type: 'OperatorAppAdded', secret, step, keeps, at },
          ...initialRecoveryCodeEvents(command),
        );
      }
      case 'AddPasskey': {
        const { id, publicKey, name, origin } = command.passkey;
        if (hasPasskey(credentials, id)) return refuse('already-exists');
        if (credentials.passkeys.length >= PASSKEYS_MAX) return refuse('too-many');
        const passkey = { id, publicKey, name, origin };
        const { keeps } = command;
        return accept(
          { type: 'OperatorPasskeyAdded', passkey, keeps, at },
          ...initialRecoveryCodeEvents(command),
        );
      }
      case 'ReplaceRecoveryCodes':
        if (!hasFactor(credentials)) return refuse('unknown');
        return accept({ type: 'OperatorRecoveryCodesMade', digests: command.digests, at });
      case 'RemoveFactor': {
        const { factor, keeps } = command;
        if (!hasNamedFactor(credentials, factor)) return refuse('unknown');
        return accept({ type: 'OperatorFactorRemoved', factor, keeps, at });
      }
      case 'UseAppCode':
        if (credentials.app?.secret !== command.secret) return refuse('unknown');
        if (command.step <= credentials.app.usedStep) return refuse('used'); // RFC 6238 §5.2
        return accept({ type: 'OperatorAppCodeUsed', step: command.step, at });
      case 'UseRecoveryCode':
        if (!credentials.recoveryCodeDigests.includes(command.digest)) return refuse('used');
        return accept({ type: 'OperatorRecoveryCodeUsed', digest: command.digest, at });
      case 'UsePasskey':
        if (!hasPasskey(credentials, command.id)) return refuse('unknown');
        if (credentials.challenges.includes(command.challenge)) return refuse('used');
        return accept({ type: 'OperatorPasskeyUsed', id: command.id, challenge: command.challenge, at });
      case 'Bind': {
        const { identity } = command;
        const isSame =
          identity?.issuer === credentials.identity?.issuer &&
          identity?.subject === credentials.identity?.subject;
        return isSame ? accept() : accept({ type: 'OperatorBound', identity, at });
      }
    }
  },

  evolve(credentials, event) {
    const { at } = event;
    const nextGeneration = ({ keeps }: SurvivingSession): Credentials => ({
      ...credentials,
      generation: credentials.generation + 1,
      keeps,
    });
    switch (event.type) {
      case 'OperatorAppAdded':
        return { ...nextGeneration(event), app: { secret: event.secret, usedStep: event.step, at } };
      case 'OperatorPasskeyAdded':
        return { ...nextGeneration(event), passkeys: [...credentials.passkeys, { ...event.passkey, at }] };
      case 'OperatorRecoveryCodesMade':
        return { ...credentials, recoveryCodeDigests: event.digests };
      case 'OperatorFactorRemoved': {
        const isRetained = (factor: string): boolean => event.factor !== 'all' && event.factor !== factor;
        const remaining = {
          app: isRetained('app') ? credentials.app : null,
          passkeys: credentials.passkeys.filter(({ id }) => isRetained(id)),
        };
        return {
          ...nextGeneration(event),
          ...remaining,
          recoveryCodeDigests: hasFactor(remaining) ? credentials.recoveryCodeDigests : [],
        };
      }
      case 'OperatorAppCodeUsed':
        return { ...credentials, app: credentials.app && { ...credentials.app, usedStep: event.step } };
      case 'OperatorRecoveryCodeUsed':
        return {
          ...credentials,
          recoveryCodeDigests: credentials.recoveryCodeDigests.filter((digest) => digest !== event.digest),
        };
      case 'OperatorPasskeyUsed':
        return {
          ...credentials,
          challenges: [...credentials.challenges, event.challenge].slice(-RECENT_CHALLENGES_MAX),
        };
      case 'OperatorBound':
        return { ...nextGeneration({ keeps: null }), identity: event.identity };
    }
  },
};
