/** Reads delegates from the read models and changes them through their decider. */

import { deputyDecider, deputyStream, formsCycle } from '#domain/users/deputy.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { addressOf } from './parse-address.ts';

export interface DeputyRow {
  /** The absent user's address. */
  readonly address: string;
  readonly deputy: string;
  readonly fromMs: number;
  /** Exclusive. */
  readonly untilMs: number;
  /** Whether the absent user also receives the mail. */
  readonly keepsMail: boolean;
  readonly withPrivate: boolean;
  /** Whether the period has started. */
  readonly isActive: boolean;
}

export type AppointRequest = Omit<DeputyRow, 'isActive'>;

export type DelegatesService = ReturnType<typeof delegatesService>;

export function delegatesService(deps: ServiceDeps) {
  const { models, nowMs } = deps;
  const internalAddress = (text: string): string => {
    const address = addressOf(text);
    if (models.people.domainOf(address)) return address;
    throw new AdminRefusal('not-allowed', `${address} is not in any of your mail domains.`);
  };
  return {
    /** Current and future delegations, sorted by the absent user's address. */
    async list(): Promise<readonly DeputyRow[]> {
      const now = nowMs();
      return [...models.deputies.all()]
        .filter(({ until }) => until > now)
        .sort((a, b) => (a.address < b.address ? -1 : 1))
        .map(({ from, until, ...rest }) => ({
          ...rest,
          fromMs: from,
          untilMs: until,
          isActive: from <= now,
        }));
    },
    /** Replaces any earlier delegation for the same user. */
    async appoint({ fromMs, untilMs, keepsMail, withPrivate, ...names }: AppointRequest, by: Actor) {
      const [address, deputy] = [internalAddress(names.address), internalAddress(names.deputy)];
      if (models.people.organisationOf(address) !== models.people.organisationOf(deputy))
        throw new AdminRefusal('not-allowed', 'A delegate must belong to the same organisation.');
      const delegation = { address, deputy, from: fromMs, until: untilMs, keepsMail, withPrivate };
      if (formsCycle(delegation, (absent) => models.deputies.of(absent)))
        throw new AdminRefusal(
          'not-allowed',
          `${deputy} is also absent during that period, so the mail would be forwarded in a loop.`,
        );
      await perform(deps, deputyDecider, deputyStream(address), { type: 'AppointDeputy', ...delegation }, by);
    },
    async dismiss({ address }: { address: string }, by: Actor) {
      await perform(deps, deputyDecider, deputyStream(addressOf(address)), { type: 'DismissDeputy' }, by);
    },
  };
}
