/** A delegation is for the person who had the address when it was made. It lapses when the address gets a new holder. */

import type { Delegation } from '#domain/users/delegation.ts';
import type { ReadModels } from './read-models.ts';

type Models = Pick<ReadModels, 'delegations' | 'directory' | 'users'>;

/**
 * When a directory or file listed the address anew after an operator removed or renamed its user, or 0. Neither can add
 * such a user back, so that is the only sign of a new holder.
 */
export function getRelistedAtMs({ directory, users }: Omit<Models, 'delegations'>, address: string): number {
  const relistedAtMs = directory.relistedAtMs(address);
  return relistedAtMs > (users.removedAtMs(address) ?? Number.POSITIVE_INFINITY) ? relistedAtMs : 0;
}

/** When the address last got a new holder, or 0. A user who is added again counts as one. */
export function getHeldSinceMs(models: Omit<Models, 'delegations'>, address: string): number {
  const { directory, users } = models;
  return Math.max(
    users.readdedAtMs(address),
    getRelistedAtMs(models, address),
    directory.reassignedAtMs(address),
  );
}

/** Whether `address` has had a new holder since the delegation of `absentUser` was made. A user who returns counts as one. */
export function hasLapsed(models: Models, absentUser: string, address = absentUser): boolean {
  const heldSinceMs =
    address === absentUser
      ? getHeldSinceMs(models, address)
      : Math.max(models.users.readdedAtMs(address), getRelistedAtMs(models, address));
  return models.delegations.changedAtMs(absentUser) < heldSinceMs;
}

/** Includes expired delegations. */
export const listUnlapsedDelegations = (models: Models): Delegation[] =>
  [...models.delegations.all()].filter(({ address }) => !hasLapsed(models, address));

/** The current and future delegations. */
export const listOpenDelegations = (models: Models, nowMs: number): Delegation[] =>
  listUnlapsedDelegations(models).filter(({ until }) => until > nowMs);
