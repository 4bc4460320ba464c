/**
 * Makes the keys that rules ask for (`makeKeys`), where they are missing. The mail goes on without them: nothing of it needs
 * them.
 */

import type { Zone } from '#domain/formats/smtp/envelope.ts';
import type { RecipientPlan } from '#domain/policy/plan.ts';
import { methodName, type Reason, reason } from '#domain/policy/reasons.ts';
import type { LinePorts } from '../contracts/ports.ts';

/** The plans, with a reason where no key could be made. `zone`: of the mail. */
export async function makeKeys(
  plans: readonly RecipientPlan[],
  zone: Zone,
  { ask }: Pick<LinePorts, 'ask'>,
): Promise<RecipientPlan[]> {
  const made = new Map<string, Promise<Reason | null>>();
  const make = async (address: string, method: 'smime' | 'openpgp'): Promise<Reason | null> => {
    const failed = (cause: Reason): Reason =>
      reason('step.keyNotGenerated', { method: methodName(method), address, cause });
    try {
      const keys = await ask('signingKeys', { address, method, byStranger: zone === 'outside' });
      return keys[method] ? null : failed(reason('cause.notEnrolled'));
    } catch (error) {
      return failed((error as Error).message);
    }
  };
  return Promise.all(
    plans.map(async (plan) => {
      const wanted = (plan.asks?.makeKeys ?? []).flatMap(({ address, kinds }) =>
        kinds.map((kind) => {
          const key = `${kind} ${address}`;
          const end = made.get(key) ?? make(address, kind);
          made.set(key, end);
          return end;
        }),
      );
      const problems = (await Promise.all(wanted)).filter((problem) => problem !== null);
      return problems.length === 0 ? plan : { ...plan, reasons: [...plan.reasons, ...problems] };
    }),
  );
}
