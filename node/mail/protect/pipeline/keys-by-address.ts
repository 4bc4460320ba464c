/** Everybody who gets a copy of a mail: its recipients, and the deputies of those who are away. */
import type { FactsAnswer, RecipientKeys } from './facts.ts';

export function keysByAddress({ recipients }: Pick<FactsAnswer, 'recipients'>): Map<string, RecipientKeys> {
  const deputies = recipients.flatMap(({ absent }) => absent?.readers ?? []);
  return new Map([...deputies, ...recipients].map((one) => [one.address, one]));
}
