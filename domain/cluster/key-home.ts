/**
 * Where the cluster key lives: in files that `keys` opens, or in the security module (token) of each gateway. Stream
 * `cluster-key`.
 *
 * Every gateway tells its token's wrapping key, and which of the others' its security officer has marked as trusted: a key
 * leaves a token only wrapped for one of these. A move is begun here and carried out by one gateway
 * (node/pki/keys/process/replace-cluster-key.ts); one into the other direction takes its place.
 */
import type { Base64Url } from '#domain/kernel/canonical-json.ts';
import { accept, type Decider, type Decision, type Instant, refuse } from '#domain/kernel/decider.ts';

export const KEY_HOME_STREAM = 'cluster-key';

export type KeyHome = 'software' | 'token';

export interface GatewayToken {
  readonly node: string;
  /** `pkcs11:` URI (RFC 7512). */
  readonly token: string;
  /** SubjectPublicKeyInfo. */
  readonly wrappingKey: Base64Url;
  /** Node ids whose wrapping key is trusted on this token. */
  readonly trusts: readonly string[];
  /**
   * The mechanism (`CKM_…`) that it lacks to hold the cluster key at all, or to share it with other tokens. Or the guard of a key
   * (`CKA_…`) that it ignores.
   */
  readonly lacks?: { readonly to: 'seal' | 'share'; readonly mechanism: string };
}

export interface KeyMove {
  /** From 1; names the replacement of the key that it is. */
  readonly number: number;
  readonly to: KeyHome;
  readonly at: Instant;
}

export interface KeyHomeState {
  readonly home: KeyHome;
  readonly move: KeyMove | null;
  /** How many were begun. */
  readonly moves: number;
  readonly tokens: readonly GatewayToken[];
}

export type KeyHomeCommand =
  | ({ readonly type: 'TellToken'; readonly at: Instant } & GatewayToken)
  | {
      readonly type: 'BeginKeyMove';
      readonly to: KeyHome;
      /** Node ids of the gateways that process mail. */
      readonly gateways: readonly string[];
      readonly at: Instant;
    }
  | { readonly type: 'EndKeyMove'; readonly number: number; readonly at: Instant };

export type KeyHomeEvent =
  | ({ readonly type: 'GatewayTokenTold'; readonly at: Instant } & GatewayToken)
  | {
      readonly type: 'ClusterKeyMoveBegun';
      readonly number: number;
      readonly to: KeyHome;
      readonly at: Instant;
    }
  | { readonly type: 'ClusterKeyMoved'; readonly number: number; readonly to: KeyHome; readonly at: Instant };

export type KeyHomeRefusal = 'already-lives-there' | 'not-ready';

export const keyHomeDecider: Decider<KeyHomeCommand, KeyHomeEvent, KeyHomeState, KeyHomeRefusal> = {
  zero: { home: 'software', move: null, moves: 0, tokens: [] },
  decide,
  evolve,
  schemas: { GatewayTokenTold: 1, ClusterKeyMoveBegun: 1, ClusterKeyMoved: 1 },
};

function decide(command: KeyHomeCommand, state: KeyHomeState): Decision<KeyHomeEvent, KeyHomeRefusal> {
  const { at } = command;
  switch (command.type) {
    case 'TellToken': {
      const { node, token, wrappingKey, lacks } = command;
      const trusts = [...command.trusts].sort();
      const told = state.tokens.find((one) => one.node === node);
      const isKnown =
        told?.token === token &&
        told.wrappingKey === wrappingKey &&
        sameNames(told.trusts, trusts) &&
        told.lacks?.mechanism === lacks?.mechanism;
      return isKnown
        ? accept()
        : accept({ type: 'GatewayTokenTold', node, token, wrappingKey, trusts, ...(lacks && { lacks }), at });
    }
    case 'BeginKeyMove': {
      const { to, gateways } = command;
      if (state.move?.to === to) return accept();
      if (state.move === null && state.home === to) return refuse('already-lives-there');
      if (to === 'token' && missingForTokens(state, gateways).length > 0) return refuse('not-ready');
      return accept({ type: 'ClusterKeyMoveBegun', number: state.moves + 1, to, at });
    }
    case 'EndKeyMove': {
      const { move } = state;
      if (move?.number !== command.number) return accept();
      return accept({ type: 'ClusterKeyMoved', number: move.number, to: move.to, at });
    }
  }
}

function evolve(state: KeyHomeState, event: KeyHomeEvent): KeyHomeState {
  switch (event.type) {
    case 'GatewayTokenTold': {
      const { node, token, wrappingKey, trusts, lacks } = event;
      const isSameKey = state.tokens.some((one) => one.node === node && one.wrappingKey === wrappingKey);
      const others = state.tokens
        .filter((one) => one.node !== node)
        // Another key of a gateway is not the one that was marked as trusted.
        .map((one) => (isSameKey ? one : { ...one, trusts: one.trusts.filter((name) => name !== node) }));
      return { ...state, tokens: [...others, { node, token, wrappingKey, trusts, ...(lacks && { lacks }) }] };
    }
    case 'ClusterKeyMoveBegun': {
      const { number, to, at } = event;
      return { ...state, move: { number, to, at }, moves: number };
    }
    case 'ClusterKeyMoved':
      return { ...state, home: event.to, move: null };
  }
}

/** What is left to be done before the key can live in tokens. */
export type MissingForTokens =
  | { readonly node: string; readonly missing: 'token' }
  | { readonly node: string; readonly missing: 'mechanism'; readonly mechanism: string }
  /** The security officer of this gateway's token has not marked the key of `of`. */
  | { readonly node: string; readonly missing: 'trust'; readonly of: string };

export function missingForTokens(
  { tokens }: Pick<KeyHomeState, 'tokens'>,
  gateways: readonly string[],
): MissingForTokens[] {
  const told = new Map(tokens.map((token) => [token.node, token]));
  return gateways.flatMap((node): MissingForTokens[] => {
    const token = told.get(node);
    if (!token) return [{ node, missing: 'token' }];
    const others = gateways.flatMap((of) => told.get(of) ?? []).filter((other) => !isSameToken(token, other));
    const { lacks } = token;
    if (lacks && (lacks.to === 'seal' || others.length > 0))
      return [{ node, missing: 'mechanism', mechanism: lacks.mechanism }];
    // Nobody is asked to trust a token that must not get the key.
    return others
      .filter((other) => other.lacks?.to !== 'seal' && !token.trusts.includes(other.node))
      .map((other) => ({ node, missing: 'trust', of: other.node }));
  });
}

/** Of what a token lacks: whoever has its PIN could take the cluster key out. */
export const isGuard = (mechanism: string): boolean => mechanism.startsWith('CKA_');

/** A device on the network that several gateways use: no key has to leave it. A copy has the same key under another serial number. */
export const isSameToken = (a: GatewayToken, b: GatewayToken): boolean =>
  a.token === b.token && a.wrappingKey === b.wrappingKey;

/** Tokens that only removed gateways have told, and that the token of `node` still trusts. */
export function surplusTrust(
  { tokens }: Pick<KeyHomeState, 'tokens'>,
  gateways: readonly string[],
): { readonly node: string; readonly of: GatewayToken }[] {
  const present = tokens.filter(({ node }) => gateways.includes(node));
  const gone = tokens.filter(({ wrappingKey }) => !present.some((one) => one.wrappingKey === wrappingKey));
  return present.flatMap(({ node, trusts }) =>
    gone.filter((of) => trusts.includes(of.node)).map((of) => ({ node, of })),
  );
}

/**
 * Series of the cluster's own secrets (spool, status header): another one after each removal of a gateway and each move, so
 * that none is used that a removed gateway or an old copy of a disk knows.
 */
export const secretSeries = ({ moves }: Pick<KeyHomeState, 'moves'>, removals: number): number =>
  moves + removals;

const sameNames = (a: readonly string[], b: readonly string[]): boolean =>
  a.length === b.length && a.every((name, index) => name === b[index]);
