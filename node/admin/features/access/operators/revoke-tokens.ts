/** A password is reset when an account may have been taken over, and the intruder may have created API tokens. */
import type { AdminContext } from '#node/admin/server/api/context.ts';
import { actorFromContext } from '#node/admin/server/api/trpc.ts';

/** Revokes the operator's tokens that work or could work again, and returns their IDs. */
export async function revokeOperatorTokens(
  ctx: AdminContext,
  operator: string,
  reason: string,
): Promise<string[]> {
  const { tokens } = ctx.services;
  const ids = (await tokens.list())
    .filter(
      ({ maker: creator, state }) =>
        creator === `operator/${operator}` && ['valid', 'suspended'].includes(state),
    )
    .map(({ id }) => id);
  for (const id of ids) await tokens.revoke({ id }, actorFromContext(ctx, reason));
  return ids;
}
