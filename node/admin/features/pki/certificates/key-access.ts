/**
 * Access to procedures that serve both users' keys (area `certificates`) and CA certificates (area `trust`). Either area may
 * call them, so a change must check which kind of certificate it concerns.
 */

import { TRPCError } from '@trpc/server';
import type { AdminContext } from '#node/admin/server/api/context.ts';
import { refusalText } from '#node/admin/server/api/refusal-text.ts';

export const KEYS_OR_TRUST = {
  access: 'certificates',
  roles: ['user-operator', 'ca-operator'],
  additionalAreas: ['trust'],
} as const;

type KeyArea = 'certificates' | 'trust';

const REFUSALS: Readonly<Record<KeyArea, string>> = {
  certificates:
    "Changing users' keys and certificates needs the role user-operator or the permission change-certificates.",
  trust: 'Changing the trust in a CA needs the role ca-operator or the permission change-trust.',
};

export const mayChange = ({ caller }: AdminContext, area: KeyArea): boolean =>
  caller?.areas.has(area) ?? false;

export function requireArea(ctx: AdminContext, area: KeyArea): void {
  if (!mayChange(ctx, area)) throw new TRPCError({ code: 'FORBIDDEN', message: REFUSALS[area] });
}

/** Any certificate that may issue others counts as a CA, even if it names a user: trusting it creates a trust anchor. */
export async function requireAreaForKey(ctx: AdminContext, id: string): Promise<void> {
  if (mayChange(ctx, 'certificates') && mayChange(ctx, 'trust')) return;
  const detail = await ctx.services.certificates.get(id);
  if (!detail)
    throw new TRPCError({ code: 'NOT_FOUND', message: refusalText('certificates.notFound').message });
  requireArea(ctx, detail.kind === 'authority' ? 'trust' : 'certificates');
}
