/**
 * Ranks the gateways that could hold a copy, best first. Pure.
 *
 * Gateways at another site come first. Ties are broken by a hash of both node ids, so that each gateway has one stable
 * holder and different owners have different ones. A gateway that failed recently or is about to leave comes last, but
 * is not excluded.
 */
import { hash } from 'node:crypto';
import type { GatewayRole } from '#domain/cluster/gateway-role.ts';
import type { ClusterView } from '#node/storage/ledger/cluster-port.ts';

const GATEWAYS_TO_REQUIRE_COPY = 3;

export function rankHolders(view: ClusterView, isBackingOff: (node: string) => boolean): string[] {
  const { departure } = view;
  const leaving = departure?.givenUp === '' ? departure.node : null;
  const self = view.members.find((member) => member.node === view.self);
  return view.members
    .filter(({ node, alive, role }) => node !== view.self && alive && role !== 'witness')
    .map(({ node, site }) => ({
      node,
      isLastResort: isBackingOff(node) || node === leaving,
      isSameSite: site === (self?.site ?? ''),
      tieBreaker: hash('sha256', `${view.self} ${node}`),
    }))
    .sort(
      (a, b) =>
        Number(a.isLastResort) - Number(b.isLastResort) ||
        Number(a.isSameSite) - Number(b.isSameSite) ||
        (a.tieBreaker < b.tieBreaker ? -1 : 1),
    )
    .map(({ node }) => node);
}

/**
 * `auto` requires a copy from three gateways up, where one can fail and copies are still possible. In a pair, that
 * would stop all mail.
 */
export function resolveShadowMode(
  setting: 'auto' | 'require' | 'prefer' | 'off',
  view: { readonly members: readonly { readonly role: GatewayRole }[] },
): 'require' | 'prefer' | 'off' {
  if (setting !== 'auto') return setting;
  const gateways = view.members.filter(({ role }) => role !== 'witness').length;
  return gateways >= GATEWAYS_TO_REQUIRE_COPY ? 'require' : 'prefer';
}

/** The members of a pair without a witness; null for any other cluster. */
export function findPair({
  members,
}: Pick<ClusterView, 'members'>): { voter: string; standby: string } | null {
  const voter = members.find(({ role }) => role === 'voter');
  const standby = members.find(({ role }) => role === 'standby' || role === 'gateway');
  return voter && standby && members.length === 2 ? { voter: voter.node, standby: standby.node } : null;
}
