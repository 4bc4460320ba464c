/**
 * An organisation's cloud mail server: how a message is proven to come from this tenant, and how mail is returned to
 * it.
 *
 * Stream `cloud-server/<name>`. Returning mail can be enabled only after a test with a null sender has succeeded. The
 * cloud accepts such messages on the certificate alone, so a wrong certificate would lose every bounce.
 */
import {
  accept,
  type Decider,
  type Decision,
  type Instant,
  refuse,
  type Timed,
} from '#domain/kernel/decider.ts';
import { type CLOUD_KINDS, type CloudSettings, cloudSettingsSchema, routeKey } from './cloud-settings.ts';

export const cloudServerStream = (name: string): string => `cloud-server/${name}`;

export type CloudKind = (typeof CLOUD_KINDS)[number];

/**
 * The secret tokens ("words" in stored names) that the customer's cloud rules write or check. Google's rule adds `proof` to
 * mail for the gateway. The gateway adds `outgoing` or `incoming` to mail that it returns, so that the rule for that direction
 * does not route it to the gateway again.
 */
export const TOKEN_USES = ['proof', 'outgoing', 'incoming'] as const;
export type TokenUse = (typeof TOKEN_USES)[number];

export interface CloudToken {
  /** The SHA-256 of the token, in base64url. */
  readonly digest: string;
  /** Encrypted; only the `keys` process can decrypt it. */
  readonly sealed: string;
}

/** Both tokens are valid until an administrator drops the old one, so that the cloud rules can be updated without an outage. */
export interface CloudTokenVersions {
  readonly now: CloudToken;
  readonly before: CloudToken | null;
}

/** The gateway's client certificate for this tenant. Each tenant has its own, because the cloud attributes mail by certificate. */
export interface CloudCertificate {
  /** The PEM chain, starting with the gateway's certificate. */
  readonly certificate: string;
  /** The private key (PEM), encrypted so that only the `keys` process can decrypt it. */
  readonly key: string;
  /** The certificate's DNS names. */
  readonly names: readonly string[];
  readonly notAfterMs: number;
}

/**
 * Tests that use a real message. `arrival`: a message was proven to come from the tenant. `bounce-in`, `bounce-out`:
 * the cloud accepted a message with a null sender, for one of its mailboxes or for an external recipient.
 */
export const CLOUD_TESTS = ['arrival', 'bounce-in', 'bounce-out'] as const;
export type CloudTest = (typeof CLOUD_TESTS)[number];

export type CloudServerCommand = Timed<
  | {
      type: 'AddCloudServer';
      name: string;
      settings: CloudSettings;
      words: Readonly<Record<TokenUse, CloudToken>>;
    }
  | { type: 'ChangeCloudServer'; settings: CloudSettings }
  | { type: 'RotateCloudToken'; use: TokenUse; word: CloudToken }
  | { type: 'DropOldCloudToken'; use: TokenUse }
  /** With `replaces`, nothing happens unless that is still the current chain; null stands for none. */
  | { type: 'SetCloudCertificate'; certificate: CloudCertificate; replaces?: string | null }
  | { type: 'PassCloudTest'; test: CloudTest }
  | { type: 'SetCloudReturnEnabled'; on: boolean }
  | { type: 'RemoveCloudServer' }
>;

export type CloudServerEvent = Timed<
  | { type: 'CloudServerSet'; settings: CloudSettings }
  | { type: 'CloudWordSet'; use: TokenUse; word: CloudToken }
  | { type: 'OldCloudWordDropped'; use: TokenUse }
  | { type: 'CloudCertificateSet'; certificate: CloudCertificate }
  | { type: 'CloudTestPassed'; test: CloudTest }
  | { type: 'CloudReturnSwitched'; on: boolean }
  | { type: 'CloudServerRemoved' }
>;

/** `in-use`: mail is currently returned on this route. `not-tested`, `no-certificate`: returning mail cannot be enabled yet. */
export type CloudServerRefusal =
  'already-there' | 'unknown' | 'malformed' | 'in-use' | 'not-tested' | 'no-certificate' | 'old-word-counts';

export interface KnownCloudServer {
  /** The server exists and has not been removed. */
  readonly status: 'active';
  readonly settings: CloudSettings;
  /** The secret tokens. */
  readonly words: Readonly<Partial<Record<TokenUse, CloudTokenVersions>>>;
  readonly certificate: CloudCertificate | null;
  /** When each test last passed. Changing a setting that the test depends on clears the entry. */
  readonly passed: Readonly<Partial<Record<CloudTest, Instant>>>;
  /** Processed mail is returned to this server. */
  readonly returns: boolean;
}

export type CloudServer = { readonly status: 'absent' | 'removed' } | KnownCloudServer;

const NAME = /^[a-z0-9][a-z0-9-]{0,39}$/;

export const cloudServerDecider: Decider<
  CloudServerCommand,
  CloudServerEvent,
  CloudServer,
  CloudServerRefusal
> = {
  initialState: { status: 'absent' },
  schemas: {
    CloudServerSet: 1,
    CloudWordSet: 1,
    OldCloudWordDropped: 1,
    CloudCertificateSet: 1,
    CloudTestPassed: 1,
    CloudReturnSwitched: 1,
    CloudServerRemoved: 1,
  },

  decide(command, state) {
    const { at } = command;
    if (command.type === 'AddCloudServer')
      return state.status === 'active' ? refuse('already-there') : decideAdd(command);
    if (state.status !== 'active') return refuse('unknown');
    switch (command.type) {
      case 'ChangeCloudServer':
        return decideChange(command, state);
      case 'RotateCloudToken': {
        const { use } = command;
        // A third token would invalidate one that the cloud rules may still use.
        if (state.words[use]?.before) return refuse('old-word-counts');
        return accept({ type: 'CloudWordSet', use, word: pickTokenFields(command.word), at });
      }
      case 'DropOldCloudToken':
        return state.words[command.use]?.before
          ? accept({ type: 'OldCloudWordDropped', use: command.use, at })
          : accept();
      case 'SetCloudCertificate':
        return decideCertificate(command, state);
      case 'PassCloudTest':
        return accept({ type: 'CloudTestPassed', test: command.test, at });
      case 'SetCloudReturnEnabled': {
        if (command.on === state.returns) return accept();
        const problem = command.on ? findReturnBlocker(state) : null;
        return problem ? refuse(problem) : accept({ type: 'CloudReturnSwitched', on: command.on, at });
      }
      case 'RemoveCloudServer':
        return accept({ type: 'CloudServerRemoved', at });
    }
  },

  evolve(state, event) {
    if (event.type === 'CloudServerRemoved') return { status: 'removed' };
    if (event.type === 'CloudServerSet') {
      const settings = cloudSettingsSchema.parse(event.settings);
      if (state.status !== 'active') return { ...NEW_SERVER, settings };
      const isSameRoute = routeKey(settings) === routeKey(state.settings);
      return { ...state, settings, passed: isSameRoute ? state.passed : {} };
    }
    if (state.status !== 'active') return state;
    switch (event.type) {
      case 'CloudWordSet': {
        const versions: CloudTokenVersions = { now: event.word, before: state.words[event.use]?.now ?? null };
        return { ...state, words: { ...state.words, [event.use]: versions } };
      }
      case 'OldCloudWordDropped': {
        const versions = state.words[event.use];
        return versions
          ? { ...state, words: { ...state.words, [event.use]: { ...versions, before: null } } }
          : state;
      }
      case 'CloudCertificateSet': {
        const isRenewed = keepsNames(state.certificate, event.certificate.names);
        const { arrival } = state.passed;
        const arrivalOnly: KnownCloudServer['passed'] = arrival === undefined ? {} : { arrival };
        const passed = isRenewed ? state.passed : arrivalOnly;
        return { ...state, certificate: event.certificate, passed };
      }
      case 'CloudTestPassed':
        return { ...state, passed: { ...state.passed, [event.test]: event.at } };
      case 'CloudReturnSwitched':
        return { ...state, returns: event.on };
    }
  },
};

function decideAdd(
  command: CloudServerCommand & { type: 'AddCloudServer' },
): Decision<CloudServerEvent, CloudServerRefusal> {
  const { at } = command;
  const settings = cloudSettingsSchema.safeParse(command.settings);
  if (!settings.success || !NAME.test(command.name)) return refuse('malformed');
  const tokenEvents = TOKEN_USES.map(
    (use): CloudServerEvent => ({
      type: 'CloudWordSet',
      use,
      word: pickTokenFields(command.words[use]),
      at,
    }),
  );
  return accept<CloudServerEvent>({ type: 'CloudServerSet', settings: settings.data, at }, ...tokenEvents);
}

function decideChange(
  command: CloudServerCommand & { type: 'ChangeCloudServer' },
  state: KnownCloudServer,
): Decision<CloudServerEvent, CloudServerRefusal> {
  const { at } = command;
  const parsed = cloudSettingsSchema.safeParse(command.settings);
  if (!parsed.success || parsed.data.kind !== state.settings.kind) return refuse('malformed');
  const settings = parsed.data;
  if (JSON.stringify(settings) === JSON.stringify(state.settings)) return accept();
  if (state.returns && routeKey(settings) !== routeKey(state.settings)) return refuse('in-use');
  const problem = state.returns ? findReturnBlocker({ ...state, settings }) : null;
  return problem ? refuse(problem) : accept({ type: 'CloudServerSet', settings, at });
}

function decideCertificate(
  command: CloudServerCommand & { type: 'SetCloudCertificate' },
  state: KnownCloudServer,
): Decision<CloudServerEvent, CloudServerRefusal> {
  const { certificate, key, names, notAfterMs } = command.certificate;
  if (state.certificate?.certificate === certificate) return accept();
  const { replaces, at } = command;
  if (replaces !== undefined && replaces !== (state.certificate?.certificate ?? null)) return accept();
  if (!mayUseCertificateNames(state, names)) return refuse('in-use');
  return accept({
    type: 'CloudCertificateSet',
    certificate: { certificate, key, names, notAfterMs },
    at,
  });
}

/** While mail is returned, a new certificate must keep the current names, or the cloud could not attribute mail to the tenant. */
export const mayUseCertificateNames = (
  { returns, certificate }: Pick<KnownCloudServer, 'returns' | 'certificate'>,
  names: readonly string[],
): boolean => !returns || keepsNames(certificate, names);

/** Whether `names` has every name of the current certificate. False if there is none. */
const keepsNames = (current: CloudCertificate | null, names: readonly string[]): boolean =>
  current?.names.every((name) => names.includes(name)) ?? false;

/** Why mail cannot be returned to the server yet, or null if it can. */
export function findReturnBlocker({
  settings: { kind, wayOut },
  certificate,
  passed,
}: Pick<KnownCloudServer, 'settings' | 'certificate' | 'passed'>): 'no-certificate' | 'not-tested' | null {
  if (kind === 'exchange-online' && certificate === null) return 'no-certificate';
  const isTested =
    passed['bounce-in'] !== undefined && (wayOut === 'internet' || passed['bounce-out'] !== undefined);
  return isTested ? null : 'not-tested';
}

const pickTokenFields = ({ digest, sealed }: CloudToken): CloudToken => ({ digest, sealed });

const NEW_SERVER: Omit<KnownCloudServer, 'settings'> = {
  status: 'active',
  words: {},
  certificate: null,
  passed: {},
  returns: false,
};
