/** Deputies of absent people, from the read models; changes by their decider. */
import { deputyDecider, deputyStream, goesInCircles } from '#domain/users/deputy.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { DelegatesService } from './delegates-types.ts';
import { addressOf } from './parse-address.ts';

export function delegatesService(deps: ServiceDeps & { readonly nowMs: () => number }): DelegatesService {
  const { models, nowMs } = deps;
  const ours = (text: string): string => {
    const address = addressOf(text);
    if (models.people.domainOf(address)) return address;
    throw new AdminRefusal('not-allowed', `${address} is in none of our mail domains.`);
  };
  return {
    async list() {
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
    async appoint({ fromMs, untilMs, keepsMail, withPrivate, ...names }, by) {
      const [address, deputy] = [ours(names.address), ours(names.deputy)];
      if (models.people.organisationOf(address) !== models.people.organisationOf(deputy))
        throw new AdminRefusal('not-allowed', 'A deputy has to be of the same organisation.');
      const ship = { address, deputy, from: fromMs, until: untilMs, keepsMail, withPrivate };
      if (goesInCircles(ship, (absent) => models.deputies.of(absent)))
        throw new AdminRefusal('not-allowed', `${deputy} is away then, and the mail would come back.`);
      const command = { type: 'AppointDeputy' as const, ...ship, at: by.atMs };
      await perform(deps, deputyDecider, deputyStream(address), command, by);
    },
    async dismiss({ address }, by) {
      const command = { type: 'DismissDeputy' as const, at: by.atMs };
      await perform(deps, deputyDecider, deputyStream(addressOf(address)), command, by);
    },
  };
}
