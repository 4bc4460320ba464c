/**
 * Renewal of the cluster's internal CAs after a gateway is removed, since anyone with its disk may have their keys.
 *
 *   removed ─▶ announced; trust: old and new CAs ─▶ issue: from the new CAs ─▶ retire: trust only the new ─▶ done
 *
 * A step ends when every member has completed it, so the renewal waits for an offline member until it returns or is
 * removed.
 */
import type { Base64Url } from '#domain/kernel/canonical-json.ts';
import type { Instant, Timed } from '#domain/kernel/decider.ts';
import type { GatewayRole } from './gateway-role.ts';

export interface NodeCa {
  /** The version of the CA's signing key, which identifies it in the vault. Each renewal increases it. */
  readonly series: number;
  /** DER. */
  readonly certificate: Base64Url;
}

/** The cluster's internal CAs: for gateways, etcd members and etcd clients. */
export interface NodeCas {
  readonly gateway: NodeCa;
  readonly peer: NodeCa;
  readonly client: NodeCa;
}

export type PartialNodeCas = Partial<NodeCas>;
export const RENEWAL_STEPS = ['trust', 'issue', 'retire'] as const;
export type RenewalStep = (typeof RENEWAL_STEPS)[number];

export interface CaRenewal {
  readonly step: RenewalStep;
  /** The new CAs during `trust`, and the old ones afterwards. With an external etcd, only the gateway CA. */
  readonly otherCas: PartialNodeCas;
  /** Node ids of the members that have completed this step. */
  readonly taken: readonly string[];
}

export type RenewalCommand = Timed<
  | {
      type: 'AnnounceAuthorities';
      authorities: PartialNodeCas;
      /** The number of removed members when the keys were generated. A member removed since then may know them. */
      removals: number;
    }
  | { type: 'RecordAuthoritiesTaken'; node: string; step: RenewalStep }
>;

export type RenewalEvent = Timed<
  | { type: 'NodeAuthoritiesAnnounced'; authorities: PartialNodeCas }
  /** A member has completed a step. */
  | { type: 'NodeAuthoritiesTaken'; node: string; step: RenewalStep }
  | { type: 'NodeAuthoritiesAdvanced'; step: Exclude<RenewalStep, 'trust'> | 'done' }
>;

/** The part of the cluster state that a renewal affects. */
export interface RenewalState {
  /** The CAs that currently issue certificates. */
  readonly authorities: NodeCas;
  readonly renewal: CaRenewal | null;
  /** The CA keys may be compromised: a gateway was removed and no renewal has started since. */
  readonly areCaKeysExposed: boolean;
}

interface RenewingCluster extends RenewalState {
  readonly members: readonly { readonly node: string }[];
  readonly removed: readonly string[];
}

const NEXT_STEP: Readonly<Record<RenewalStep, Exclude<RenewalStep, 'trust'> | 'done'>> = {
  trust: 'issue',
  issue: 'retire',
  retire: 'done',
};

/** Returns null for an unknown member, and an empty list if there is nothing to record. */
export function decideRenewal(command: RenewalCommand, cluster: RenewingCluster): RenewalEvent[] | null {
  const { renewal, members } = cluster;
  const { at } = command;
  if (command.type === 'AnnounceAuthorities') {
    const { authorities, removals } = command;
    const isNeeded = renewal === null && cluster.areCaKeysExposed && removals === cluster.removed.length;
    return isNeeded ? [{ type: 'NodeAuthoritiesAnnounced', authorities, at }] : [];
  }
  const { node, step } = command;
  if (!members.some((member) => member.node === node)) return null;
  if (renewal?.step !== step || renewal.taken.includes(node)) return [];
  const completed: RenewalEvent = { type: 'NodeAuthoritiesTaken', node, step, at };
  return [completed, ...advanceRenewal({ ...renewal, taken: [...renewal.taken, node] }, members, at)];
}

/** Advances once all members have completed the step, which a member's removal can also bring about. */
export function advanceRenewal(
  renewal: CaRenewal | null,
  members: RenewingCluster['members'],
  at: Instant,
): RenewalEvent[] {
  if (renewal === null || !members.every(({ node }) => renewal.taken.includes(node))) return [];
  return [{ type: 'NodeAuthoritiesAdvanced', step: NEXT_STEP[renewal.step], at }];
}

export function evolveRenewal<State extends RenewalState>(state: State, event: RenewalEvent): State {
  if (event.type === 'NodeAuthoritiesAnnounced') {
    const renewal = { step: 'trust', otherCas: event.authorities, taken: [] } as const;
    return { ...state, renewal, areCaKeysExposed: false };
  }
  const { renewal, authorities } = state;
  if (renewal === null) return state;
  switch (event.type) {
    case 'NodeAuthoritiesTaken':
      return { ...state, renewal: { ...renewal, taken: [...renewal.taken, event.node] } };
    case 'NodeAuthoritiesAdvanced': {
      const { step } = event;
      if (step === 'done') return { ...state, renewal: null };
      if (step === 'retire') return { ...state, renewal: { ...renewal, step, taken: [] } };
      const names = Object.keys(renewal.otherCas) as (keyof NodeCas)[];
      const former = Object.fromEntries(names.map((name) => [name, authorities[name]]));
      const next = { ...authorities, ...renewal.otherCas };
      return { ...state, authorities: next, renewal: { step, otherCas: former, taken: [] } };
    }
  }
}

/**
 * A new generation (the etcd cluster rebuilt after a lost majority) has its own etcd CAs but keeps the gateway CA. All members
 * must repeat the current step.
 */
export function enterNewGeneration<State extends RenewalState>(state: State, newCas: NodeCas): State {
  const { renewal, authorities } = state;
  const { gateway } = renewal?.otherCas ?? {};
  return {
    ...state,
    authorities: { ...newCas, gateway: authorities.gateway },
    renewal: renewal && gateway ? { step: renewal.step, otherCas: { gateway }, taken: [] } : null,
  };
}

/** The CAs that are trusted in addition to the issuing ones. */
export function additionalTrustedCas({ renewal }: Pick<RenewalState, 'renewal'>): PartialNodeCas {
  return renewal === null || renewal.step === 'retire' ? {} : renewal.otherCas;
}

/** The trusted CAs of one kind, oldest first. */
export function listTrustedCas(
  name: keyof NodeCas,
  cas: NodeCas,
  additional: PartialNodeCas,
): readonly NodeCa[] {
  const other = additional[name];
  const trusted = other ? [cas[name], other] : [cas[name]];
  return trusted.sort((a, b) => a.series - b.series);
}

/**
 * The version of the next CA keys. It changes with every removal, so that a key that a removed gateway may have
 * seen is never used.
 */
export function nextCaKeyVersion({ gateway, peer, client }: NodeCas, removals: number): number {
  return Math.max(gateway.series, peer.series, client.series) + Math.max(1, removals);
}

interface RenewedMember {
  readonly node: string;
  readonly role: GatewayRole;
}

/**
 * Members that have not completed the current step. Witnesses are listed separately because they are updated by hand,
 * after the gateways.
 */
export function pendingMembers<Member extends RenewedMember>({
  renewal,
  members,
}: {
  readonly renewal: CaRenewal | null;
  readonly members: readonly Member[];
}): { readonly gateways: readonly Member[]; readonly witnesses: readonly Member[] } {
  const pending = renewal === null ? [] : members.filter(({ node }) => !renewal.taken.includes(node));
  return {
    gateways: pending.filter(({ role }) => role !== 'witness'),
    witnesses: pending.filter(({ role }) => role === 'witness'),
  };
}

/**
 * The renewal state to give a witness, whose certificates are renewed by hand. It gets certificates from the new CAs as
 * soon as all gateways trust them, which saves one manual step. Returns null while gateways are still on the step,
 * because the witness must not restart at the same time.
 */
export function renewalForWitness<
  State extends RenewalState & { readonly members: readonly RenewedMember[] },
>(state: State): State | null {
  const { renewal } = state;
  if (renewal === null || renewal.step === 'issue') return state;
  if (pendingMembers(state).gateways.length > 0) return null;
  return renewal.step === 'retire'
    ? state
    : evolveRenewal(state, { type: 'NodeAuthoritiesAdvanced', step: 'issue', at: 0 });
}
