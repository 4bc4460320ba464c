/**
 * Where the cluster key (the master key for all secrets in the event log) is stored: in files that the `keys` process opens,
 * or in each gateway's HSM (token). Stream `cluster-key`.
 *
 * Every gateway publishes its token's wrapping key, and which other gateways' keys its security officer has marked as
 * trusted. A key leaves a token only wrapped for one of those. A move is started here and carried out by one gateway
 * (node/pki/keys/process/key-rotator.ts). Starting a move in the opposite direction supersedes it.
 */
import type { Base64Url } from '#domain/kernel/canonical-json.ts';
import {
  accept,
  type Decider,
  type Decision,
  type Instant,
  refuse,
  type Timed,
} from '#domain/kernel/decider.ts';

export const KEY_STORE_STREAM = 'cluster-key';

export type KeyStoreKind = 'software' | 'token';

export interface GatewayToken {
  readonly node: string;
  /** `pkcs11:` URI (RFC 7512). */
  readonly token: string;
  /** SubjectPublicKeyInfo. */
  readonly wrappingKey: Base64Url;
  /** Node ids whose wrapping key is trusted on this token. */
  readonly trusts: readonly string[];
  /**
   * The mechanism (`CKM_…`) that the token lacks for holding the cluster key or for sharing it with other tokens, or
   * the key protection attribute (`CKA_…`) that it ignores.
   */
  readonly lacks?: { readonly to: 'seal' | 'share'; readonly mechanism: string };
}

export interface KeyMove {
  /** Starts at 1 and identifies the key replacement that performs this move. */
  readonly number: number;
  readonly to: KeyStoreKind;
  readonly at: Instant;
}

export interface KeyStoreState {
  /** Where the key is stored now. */
  readonly home: KeyStoreKind;
  readonly move: KeyMove | null;
  /** The number of moves started so far. */
  readonly moveCount: number;
  readonly tokens: readonly GatewayToken[];
}

export type KeyStoreCommand = Timed<
  /** Publishes a gateway's token. */
  | ({ type: 'PublishToken' } & GatewayToken)
  | {
      type: 'BeginKeyMove';
      to: KeyStoreKind;
      /** Node ids of the gateways that process mail. */
      gateways: readonly string[];
    }
  | { type: 'EndKeyMove'; number: number }
>;

export type KeyStoreEvent = Timed<
  /** A gateway published its token. */
  | ({ type: 'GatewayTokenTold' } & GatewayToken)
  | ({ type: 'ClusterKeyMoveBegun' } & KeyMove)
  | ({ type: 'ClusterKeyMoved' } & KeyMove)
>;

export type KeyStoreRefusal = 'already-lives-there' | 'not-ready';

export const keyStoreDecider: Decider<KeyStoreCommand, KeyStoreEvent, KeyStoreState, KeyStoreRefusal> = {
  initialState: { home: 'software', move: null, moveCount: 0, tokens: [] },
  schemas: { GatewayTokenTold: 1, ClusterKeyMoveBegun: 1, ClusterKeyMoved: 1 }, // legacy name

  decide(command, state) {
    const { at } = command;
    switch (command.type) {
      case 'PublishToken':
        return decidePublication(command, state);
      case 'BeginKeyMove': {
        const { to, gateways } = command;
        if (state.move?.to === to) return accept();
        if (state.move === null && state.home === to) return refuse('already-lives-there');
        if (to === 'token' && findUnmetTokenPrerequisites(state, gateways).length > 0)
          return refuse('not-ready');
        return accept({ type: 'ClusterKeyMoveBegun', number: state.moveCount + 1, to, at });
      }
      case 'EndKeyMove': {
        const { move } = state;
        if (move?.number !== command.number) return accept();
        return accept({ type: 'ClusterKeyMoved', number: move.number, to: move.to, at });
      }
    }
  },

  evolve(state, event) {
    switch (event.type) {
      case 'GatewayTokenTold':
        return { ...state, tokens: replaceToken(state.tokens, event) };
      case 'ClusterKeyMoveBegun': {
        const { number, to, at } = event;
        return { ...state, move: { number, to, at }, moveCount: number };
      }
      case 'ClusterKeyMoved':
        return { ...state, home: event.to, move: null };
    }
  },
};

function decidePublication(
  command: KeyStoreCommand & { type: 'PublishToken' },
  { tokens }: KeyStoreState,
): Decision<KeyStoreEvent, KeyStoreRefusal> {
  const { node, token, wrappingKey, lacks, at } = command;
  const trusts = [...command.trusts].sort();
  const published = tokens.find((entry) => entry.node === node);
  const isUnchanged =
    published?.token === token &&
    published.wrappingKey === wrappingKey &&
    hasSameNames(published.trusts, trusts) &&
    published.lacks?.mechanism === lacks?.mechanism;
  if (isUnchanged) return accept();
  return accept({ type: 'GatewayTokenTold', node, token, wrappingKey, trusts, ...(lacks && { lacks }), at });
}

function replaceToken(
  tokens: readonly GatewayToken[],
  { node, token, wrappingKey, trusts, lacks }: GatewayToken,
): GatewayToken[] {
  const isSameKey = tokens.some((entry) => entry.node === node && entry.wrappingKey === wrappingKey);
  const others = tokens
    .filter((entry) => entry.node !== node)
    // Trust in a gateway's old wrapping key does not carry over to a new one.
    .map((entry) => (isSameKey ? entry : { ...entry, trusts: entry.trusts.filter((name) => name !== node) }));
  return [...others, { node, token, wrappingKey, trusts, ...(lacks && { lacks }) }];
}

/** An unmet prerequisite for storing the key in tokens. */
export type TokenPrerequisite =
  | { readonly node: string; readonly missing: 'token' }
  | { readonly node: string; readonly missing: 'mechanism'; readonly mechanism: string }
  /** The security officer of this gateway's token has not marked the key of `peer` as trusted. */
  | { readonly node: string; readonly missing: 'trust'; readonly peer: string };

export function findUnmetTokenPrerequisites(
  { tokens }: Pick<KeyStoreState, 'tokens'>,
  gateways: readonly string[],
): TokenPrerequisite[] {
  const published = new Map(tokens.map((token) => [token.node, token]));
  return gateways.flatMap((node): TokenPrerequisite[] => {
    const token = published.get(node);
    if (!token) return [{ node, missing: 'token' }];
    const others = gateways
      .flatMap((otherNode) => published.get(otherNode) ?? [])
      .filter((other) => !isSameToken(token, other));
    const { lacks } = token;
    if (lacks && (lacks.to === 'seal' || others.length > 0))
      return [{ node, missing: 'mechanism', mechanism: lacks.mechanism }];
    // Do not ask for trust in a token that must not receive the key.
    return others
      .filter((other) => other.lacks?.to !== 'seal' && !token.trusts.includes(other.node))
      .map((other) => ({ node, missing: 'trust', peer: other.node }));
  });
}

/** True if what the token lacks is a protection attribute, so that anyone with its PIN could extract the cluster key. */
export const isProtectionAttribute = (mechanism: string): boolean => mechanism.startsWith('CKA_');

/**
 * True for a network HSM shared by several gateways, which no key needs to leave. A cloned token has the same key but
 * another serial number.
 */
export const isSameToken = (a: GatewayToken, b: GatewayToken): boolean =>
  a.token === b.token && a.wrappingKey === b.wrappingKey;

/** The tokens of the other `gateways` to which `node` passes keys: those that its token trusts, and those that are the same token. */
export function listRecipientTokens(
  { tokens }: Pick<KeyStoreState, 'tokens'>,
  node: string,
  gateways: readonly string[],
): GatewayToken[] {
  const own = tokens.find((token) => token.node === node);
  if (!own) return [];
  return tokens.filter(
    (other) =>
      other !== own &&
      gateways.includes(other.node) &&
      (own.trusts.includes(other.node) || isSameToken(own, other)),
  );
}

/** Pairs each gateway with the tokens that its own token still trusts although only removed gateways used them. */
export function findStaleTokenTrust(
  { tokens }: Pick<KeyStoreState, 'tokens'>,
  gateways: readonly string[],
): { readonly node: string; readonly peer: GatewayToken }[] {
  const memberTokens = tokens.filter(({ node }) => gateways.includes(node));
  const orphanedTokens = tokens.filter(
    ({ wrappingKey }) => !memberTokens.some((entry) => entry.wrappingKey === wrappingKey),
  );
  return memberTokens.flatMap(({ node, trusts }) =>
    orphanedTokens.filter((orphan) => trusts.includes(orphan.node)).map((orphan) => ({ node, peer: orphan })),
  );
}

/**
 * The version of the cluster's internal secrets (spool, status header). It changes with every removal and every move, so that
 * no secret known to a removed gateway or an old disk copy stays in use.
 */
export const secretsVersion = ({ moveCount }: Pick<KeyStoreState, 'moveCount'>, removals: number): number =>
  moveCount + removals;

const hasSameNames = (a: readonly string[], b: readonly string[]): boolean =>
  a.length === b.length && a.every((name, index) => name === b[index]);
