/**
 * Makes the keys that rules ask for (`makeKeys`), where they are missing. The mail goes on without them: nothing of it needs
 * them.
 */

import type { Zone } from '#domain/formats/smtp/envelope.ts';
import type { RecipientPlan } from '#domain/policy/plan.ts';
import type { LinePorts } from '../contracts/ports.ts';

/** The plans, with a reason where no key could be made. `zone`: of the mail. */
export async function makeKeys(
  plans: readonly RecipientPlan[],
  zone: Zone,
  { ask }: Pick<LinePorts, 'ask'>,
): Promise<RecipientPlan[]> {
  const made = new Map<string, Promise<string | null>>();
  const make = async (address: string, method: 'smime' | 'openpgp'): Promise<string | null> => {
    try {
      const keys = await ask('signingKeys', { address, method, byStranger: zone === 'outside' });
      return keys[method] ? null : `no ${method} key for ${address}: people there are not enrolled by a mail`;
    } catch (error) {
      return `no ${method} key for ${address}: ${(error as Error).message}`;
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
