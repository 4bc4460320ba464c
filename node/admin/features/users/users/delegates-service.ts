/** Reads delegates from the read models and changes them through their decider. */

import { isDeepStrictEqual } from 'node:util';
import { accountableActor } from '#domain/admin/api-tokens/api-token.ts';
import { addressKey } from '#domain/formats/address/address.ts';
import { formatDay } from '#domain/partners/notices/date-format.ts';
import { type Delegation, deputyDecider, deputyStream, formsCycle } from '#domain/users/deputy.ts';
import { notifyUser } from '#node/admin/features/access/approvals/notify-user.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { perform, refusal, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { languageOf } from '#node/mail/protect/context/context.ts';
import { timeZoneOf } from '#node/platform/config/time-zone.ts';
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
    throw new AdminRefusal('not-allowed', 'users.addressOutside', { address });
  };
  /** Operators have no address, so this goes by their sign-in name and full name. */
  function isOperatorsOwn(address: string, by: Actor): boolean {
    const operator = models.operators.get(accountableActor(by.actor).replace(/^operator\//, ''));
    if (!operator || accountableActor(by.actor) === 'cli') return false;
    const key = addressKey(address);
    const names = [
      key,
      key.slice(0, key.lastIndexOf('@')),
      models.people.person(address)?.name.toLowerCase(),
    ];
    return [operator.operatorId, operator.name].some(
      (name) => name !== '' && names.includes(name.toLowerCase()),
    );
  }
  function delegationOf(
    { fromMs, untilMs, keepsMail, withPrivate, ...names }: AppointRequest,
    by: Actor,
  ): Delegation {
    const [address, deputy] = [internalAddress(names.address), internalAddress(names.deputy)];
    if (models.people.organisationOf(address) !== models.people.organisationOf(deputy))
      throw new AdminRefusal('not-allowed', 'delegates.otherOrganisation');
    if (isOperatorsOwn(deputy, by))
      throw new AdminRefusal('not-allowed', 'delegates.selfAppointed', { address: deputy });
    const delegation = { address, deputy, from: fromMs, until: untilMs, keepsMail, withPrivate };
    if (formsCycle(delegation, (absent) => models.deputies.of(absent)))
      throw new AdminRefusal('not-allowed', 'delegates.loop', { address: deputy });
    const decision = deputyDecider.decide({ type: 'AppointDeputy', ...delegation, at: by.atMs }, null);
    if (decision.kind === 'refused') throw refusal(decision.refusal);
    return delegation;
  }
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
    /** What an approver sees. Rejects if `appoint` would. */
    async describe(request: AppointRequest, by: Actor): Promise<object> {
      const { address, deputy, from, until, keepsMail, withPrivate } = delegationOf(request, by);
      return {
        'absent user': address,
        delegate: deputy,
        fromMs: from,
        untilMs: until - 1,
        'private mail': withPrivate ? 'included' : 'not included',
        'delivered to': keepsMail ? 'both' : 'the delegate only',
      };
    },
    /** Replaces any earlier delegation for the same user, who is notified. */
    async appoint(request: AppointRequest, by: Actor) {
      const delegation = delegationOf(request, by);
      const { address, deputy, from, until, withPrivate } = delegation;
      const isKnown = isDeepStrictEqual(models.deputies.of(address), delegation);
      await perform(deps, deputyDecider, deputyStream(address), { type: 'AppointDeputy', ...delegation }, by);
      if (isKnown) return;
      const dayOf = (ms: number): string =>
        formatDay(ms, languageOf(models, address), timeZoneOf(deps.settings));
      const facts = { delegate: deputy, from: dayOf(from), until: dayOf(until - 1) };
      await notifyUser(deps, { to: address, what: withPrivate ? 'privateDelegate' : 'delegate', facts }, by);
    },
    async dismiss({ address }: { address: string }, by: Actor) {
      await perform(deps, deputyDecider, deputyStream(addressOf(address)), { type: 'DismissDeputy' }, by);
    },
  };
}
