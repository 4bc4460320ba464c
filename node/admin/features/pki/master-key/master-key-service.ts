/** Where the master key is stored. `keys` reports each gateway's token and carries out the move that is recorded here. */

import {
  findStaleTokenTrust,
  findUnmetTokenPrerequisites,
  type GatewayToken,
  isProtectionAttribute,
  KEY_STORE_STREAM,
  type KeyStoreKind,
  keyStoreDecider,
} from '#domain/cluster/master-key-store.ts';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { foldStream } from '#domain/kernel/decider.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { listKeyHoldingGateways } from '#node/admin/server/api/key-holding-gateways.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import { keyFingerprint } from '#node/pki/hsm/key-fingerprint.ts';

export interface MasterKeyStatus {
  /** The current master key store. */
  readonly home: KeyStoreKind;
  /** The move in progress, if any. */
  readonly move: {
    readonly to: KeyStoreKind;
    readonly sinceMs: number;
    readonly by: string;
    readonly reason: string;
    /** Values re-wrapped by this gateway; null if another gateway is doing it or it has not started. */
    readonly progress: { readonly done: number; readonly of: number } | null;
    /** What is blocking this gateway; empty if nothing is. */
    readonly problem: string;
  } | null;
  readonly gateways: readonly {
    readonly node: string;
    readonly name: string;
    /** The token's `pkcs11:` URI; null if none was reported. */
    readonly token: string | null;
    /** Fingerprint of the token's wrapping key, as shown by `sealgate hsm key`. */
    readonly sha256: string | null;
  }[];
  /** Tokens of removed gateways to which the token of `gateway` would still export the master key. */
  readonly surplus: readonly { readonly gateway: string; readonly sha256: string }[];
  /** Unmet prerequisites for storing the master key in tokens. */
  readonly missing: readonly {
    /** The gateway on which action is needed. */
    readonly gateway: string;
    /**
     * The key of another gateway's token, which the security officer must mark as trusted. Null if the gateway has no
     * suitable token.
     */
    readonly trust: { readonly gateway: string; readonly key: string } | null;
    /** The mechanism that its token lacks. */
    readonly lacks?: string;
    /**
     * Whether `lacks` is a protection attribute that the token ignores, so that anyone with its PIN could extract the
     * master key.
     */
    readonly givesKeyAway?: boolean;
  }[];
}

const wrappingKeyFingerprint = ({ wrappingKey }: GatewayToken): string =>
  keyFingerprint(fromBase64Url(wrappingKey));

export function masterKeyService(deps: ServiceDeps & { readonly cluster: Pick<ClusterClient, 'view'> }) {
  const { ledger, keys, pastView } = deps;

  return {
    async status(): Promise<MasterKeyStatus> {
      const [gateways, stored] = await Promise.all([
        listKeyHoldingGateways(deps),
        ledger.readStream(KEY_STORE_STREAM),
      ]);
      const state = foldStream(keyStoreDecider, stored);
      const moveEvent = stored.findLast(({ kind }) => kind === 'ClusterKeyMoveBegun');
      return {
        home: state.home,
        move: state.move && {
          to: state.move.to,
          sinceMs: state.move.at,
          by: moveEvent?.actor ?? '',
          reason: moveEvent?.reason ?? '',
          // `keys` does not respond without its token, but the rest of the status must still be shown.
          progress: pastView ? null : await keys.rotationProgress({}).catch(() => null),
          problem: pastView ? '' : await keys.masterKeyProblem({}).catch(() => ''),
        },
        ...describeTokens(state, gateways),
      };
    },
    async move({ to }: { to: KeyStoreKind }, actor: Actor) {
      const gateways = (await listKeyHoldingGateways(deps)).map(({ node }) => node);
      await perform(deps, keyStoreDecider, KEY_STORE_STREAM, { type: 'BeginKeyMove', to, gateways }, actor);
    },
  };
}

function describeTokens(
  state: typeof keyStoreDecider.initialState,
  gateways: readonly { readonly node: string; readonly name: string }[],
): Pick<MasterKeyStatus, 'gateways' | 'surplus' | 'missing'> {
  const gatewayName = (node: string): string =>
    gateways.find((gateway) => gateway.node === node)?.name ?? node;
  const findToken = (node: string) => state.tokens.find((token) => token.node === node);
  const nodes = gateways.map(({ node }) => node);
  return {
    gateways: gateways.map(({ node, name }) => {
      const reported = findToken(node);
      return {
        node,
        name,
        token: reported?.token ?? null,
        sha256: reported ? wrappingKeyFingerprint(reported) : null,
      };
    }),
    surplus: findStaleTokenTrust(state, nodes).map((trust) => ({
      gateway: gatewayName(trust.node),
      sha256: wrappingKeyFingerprint(trust.peer),
    })),
    missing: findUnmetTokenPrerequisites(state, nodes).map((prerequisite) => ({
      gateway: gatewayName(prerequisite.node),
      ...(prerequisite.missing === 'mechanism' && {
        lacks: prerequisite.mechanism,
        givesKeyAway: isProtectionAttribute(prerequisite.mechanism),
      }),
      trust:
        prerequisite.missing === 'trust'
          ? {
              gateway: gatewayName(prerequisite.peer),
              key: findToken(prerequisite.peer)?.wrappingKey ?? '',
            }
          : null,
    })),
  };
}
