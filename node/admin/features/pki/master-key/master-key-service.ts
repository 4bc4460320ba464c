/** KeyHomePort over the log: `keys` tells the tokens there, and carries out the move that is recorded here. */

import {
  type GatewayToken,
  isGuard,
  KEY_HOME_STREAM,
  keyHomeDecider,
  missingForTokens,
  surplusTrust,
} from '#domain/cluster/key-home.ts';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { foldStream } from '#domain/kernel/decider.ts';
import { gatewaysOf } from '#node/admin/server/api/gateways-of.ts';
import { type PortParts, perform } from '#node/admin/server/api/service-deps.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import { keyFingerprint } from '#node/pki/hsm/key-fingerprint.ts';
import type { KeyHomePort } from './master-key-types.ts';

const sha256Of = ({ wrappingKey }: GatewayToken): string => keyFingerprint(fromBase64Url(wrappingKey));

export function keyHomePort(
  parts: PortParts & { readonly cluster: Pick<ClusterClient, 'view'> },
): KeyHomePort {
  const { ledger, keys, past } = parts;

  return {
    async status() {
      const [gateways, stored] = await Promise.all([gatewaysOf(parts), ledger.readStream(KEY_HOME_STREAM)]);
      const state = foldStream(keyHomeDecider, stored);
      const begun = stored.findLast(({ kind }) => kind === 'ClusterKeyMoveBegun');
      const nameOf = (node: string): string => gateways.find((one) => one.node === node)?.name ?? node;
      const tokenOf = (node: string) => state.tokens.find((one) => one.node === node);
      const nodes = gateways.map(({ node }) => node);
      const missing = missingForTokens(state, nodes);
      return {
        home: state.home,
        move: state.move && {
          ...{
            to: state.move.to,
            sinceMs: state.move.at,
            by: begun?.actor ?? '',
            reason: begun?.reason ?? '',
          },
          // Without its token `keys` does not answer, and the rest is to be seen all the same.
          progress: past ? null : await keys.replacementProgress({}).catch(() => null),
          problem: past ? '' : await keys.keyHomeProblem({}).catch(() => ''),
        },
        gateways: gateways.map(({ node, name }) => {
          const told = tokenOf(node);
          return { node, name, token: told?.token ?? null, sha256: told ? sha256Of(told) : null };
        }),
        surplus: surplusTrust(state, nodes).map(({ node, of }) => ({
          gateway: nameOf(node),
          sha256: sha256Of(of),
        })),
        missing: missing.map((one) => ({
          gateway: nameOf(one.node),
          ...(one.missing === 'mechanism' && { lacks: one.mechanism, givesKeyAway: isGuard(one.mechanism) }),
          trust:
            one.missing === 'trust'
              ? { gateway: nameOf(one.of), key: tokenOf(one.of)?.wrappingKey ?? '' }
              : null,
        })),
      };
    },
    async move({ to }, by) {
      const gateways = (await gatewaysOf(parts)).map(({ node }) => node);
      const command = { type: 'BeginKeyMove', to, gateways, at: by.atMs } as const;
      await perform(parts, keyHomeDecider, KEY_HOME_STREAM, command, by);
    },
  };
}
