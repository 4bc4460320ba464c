/**
 * Keeps an authenticator code single-use while gateways cannot reach each other. Each 30-second step belongs to one
 * gateway, which grants it once per operator. A code is therefore accepted only where its owner can be asked, whichever
 * side of a partition has the majority, and however late either side notices the partition.
 */

import { z } from 'zod';
import { definePeerRequest, peerHandler, sendRequest } from '#node/admin/server/api/gateway-requests.ts';
import { throwRefusal } from '#node/admin/server/api/service-deps.ts';
import type { OthersClient } from '#node/cluster/peer/others-client.ts';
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
  readonly others: Pick<OthersClient, 'waiting'>;
}

export type CodeClaims = ReturnType<typeof codeClaims>;

export function codeClaims({ models, nowMs, cluster, others }: ClaimDeps, store: LocalStore) {
  const lastSteps = new Map(storedSchema.safeParse(store.load()).data ?? []);
  const usedStep = (operator: string): number =>
    Math.max(lastSteps.get(operator) ?? 0, models.signIn.credentialsOf(operator).app?.usedStep ?? 0);
  function claimHere(operator: string, step: number): Claim {
    if (step <= usedStep(operator)) return { kind: 'used' };
    store.save([...lastSteps.set(operator, step)]);
    return { kind: 'granted' };
  }
  return {
    /** The newest step that this gateway knows to be used. */
    usedStep,
    /** Marks the step as used on this gateway, whoever owns it. */
    claimHere,
    /** Asks the step's owner. */
    async claim(operator: string, step: number): Promise<Claim> {
      const view = await cluster.view().catch(throwRefusal);
      const owner = ownerOf(view, step);
      if (owner.node === view.self) return claimHere(operator, step);
      const isDown = view.quorum && !owner.alive;
      const response = isDown ? null : await sendRequest(others, owner.node, CLAIM_CODE, { operator, step });
      const kind = response?.kind;
      if (kind === 'granted') return claimHere(operator, step);
      if (kind === 'used') return { kind };
      const next = nextUsableStep(view, Math.max(step + 1, Math.floor(nowMs() / TOTP_STEP_MS)), owner.node);
      return { kind: 'next-code', waitMs: Math.max(0, next * TOTP_STEP_MS - nowMs()) };
    },
    peerHandlers: [
      peerHandler(CLAIM_CODE, ({ operator, step }): Claim => {
        const isPlausible =
          models.signIn.credentialsOf(operator).app !== null &&
          step <= nowMs() / TOTP_STEP_MS + STEPS_AHEAD_MAX;
        return isPlausible ? claimHere(operator, step) : { kind: 'next-code', waitMs: 0 };
      }),
    ],
  };
}

/** Gateways take turns in the order of their node ids. */
function ownerOf({ members, self }: ClusterView, step: number): { node: string; alive: boolean } {
  const gateways = members
    .filter(({ role }) => role !== 'witness')
    .sort((a, b) => (a.node < b.node ? -1 : 1));
  return gateways[step % gateways.length] ?? { node: self, alive: true };
}

function nextUsableStep(view: ClusterView, from: number, unreachable: string): number {
  const isUsable = (step: number): boolean => {
    const { node, alive } = ownerOf(view, step);
    return node === view.self || (view.quorum && alive && node !== unreachable);
  };
  return view.members.map((_, index) => from + index).find(isUsable) ?? from;
}
