/**
 * Keeps an authenticator code single-use while gateways cannot reach each other. Each 30-second step belongs to one
 * gateway, which grants it once per operator. A code is therefore accepted only where its owner is reachable, whichever
 * side of a partition has the majority, and however late either side notices the partition.
 */

import { z } from 'zod';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import type { PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import { definePeerRequest, peerHandler, sendRequest } from '#node/cluster/requests/gateway-requests.ts';
import { TOTP_STEP_MS } from '#node/platform/auth/totp.ts';
import type { ClusterPort, ClusterView } from '#node/storage/ledger/cluster-port.ts';
import type { LocalStore } from './local-store.ts';
import type { SignInDeps } from './sign-in-deps.ts';

/** A step further ahead would block the operator's codes until then. Clocks in a cluster differ by a minute at most. */
const STEPS_AHEAD_MAX = 4;

const CLAIM_CODE = definePeerRequest(
  'claim-code',
  z.object({ operator: z.string(), step: z.int() }),
  z.object({ kind: z.enum(['granted', 'used', 'next-code']) }),
);
const storedSchema = z.array(z.tuple([z.string(), z.int()]));

type Claim =
  | { readonly kind: 'granted' | 'used' }
  /** The step's owner is unreachable. After `waitMs`, the app shows a code that this gateway can accept. */
  | { readonly kind: 'next-code'; readonly waitMs: number };

interface ClaimDeps extends Pick<SignInDeps, 'models' | 'nowMs'> {
  readonly cluster: Pick<ClusterPort, 'view'>;
  /** Sends requests to the other gateways. */
  readonly peerProxy: Pick<PeerProxyClient, 'adminRequest'>;
}

export type CodeClaims = ReturnType<typeof createCodeClaims>;

export function createCodeClaims({ models, nowMs, cluster, peerProxy }: ClaimDeps, store: LocalStore) {
  const lastSteps = new Map(storedSchema.safeParse(store.load()).data ?? []);
  const lastUsedStep = (operator: string): number =>
    Math.max(lastSteps.get(operator) ?? 0, models.signIn.getCredentials(operator).app?.usedStep ?? 0);
  function claimLocally(operator: string, step: number): Claim {
    if (step <= lastUsedStep(operator)) return { kind: 'used' };
    store.save([...lastSteps.set(operator, step)]);
    return { kind: 'granted' };
  }
  return {
    /** The newest step that this gateway knows to be used. */
    lastUsedStep,
    /** Marks the step as used on this gateway, whoever owns it. */
    claimLocally,
    /** Claims the step from the gateway that owns it. */
    async claim(operator: string, step: number): Promise<Claim> {
      const view = await cluster.view().catch(throwRefusal);
      const owner = getStepOwner(view, step);
      if (owner.node === view.self) return claimLocally(operator, step);
      const isDown = view.quorum && !owner.alive;
      const response = isDown
        ? null
        : await sendRequest(peerProxy, owner.node, CLAIM_CODE, { operator, step });
      const kind = response?.kind;
      if (kind === 'granted') return claimLocally(operator, step);
      if (kind === 'used') return { kind };
      const next = nextUsableStep(view, Math.max(step + 1, Math.floor(nowMs() / TOTP_STEP_MS)), owner.node);
      return { kind: 'next-code', waitMs: Math.max(0, next * TOTP_STEP_MS - nowMs()) };
    },
    peerHandlers: [
      peerHandler(CLAIM_CODE, ({ operator, step }): Claim => {
        const isPlausible =
          models.signIn.getCredentials(operator).app !== null &&
          step <= nowMs() / TOTP_STEP_MS + STEPS_AHEAD_MAX;
        return isPlausible ? claimLocally(operator, step) : { kind: 'next-code', waitMs: 0 };
      }),
    ],
  };
}

/** Steps are assigned round-robin, in the order of the node IDs. */
function getStepOwner({ members, self }: ClusterView, step: number): { node: string; alive: boolean } {
  const gateways = members
    .filter(({ role }) => role !== 'witness')
    .sort((a, b) => (a.node < b.node ? -1 : 1));
  return gateways[step % gateways.length] ?? { node: self, alive: true };
}

function nextUsableStep(view: ClusterView, from: number, unreachable: string): number {
  const isUsable = (step: number): boolean => {
    const { node, alive } = getStepOwner(view, step);
    return node === view.self || (view.quorum && alive && node !== unreachable);
  };
  return view.members.map((_, index) => from + index).find(isUsable) ?? from;
}
