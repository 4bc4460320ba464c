/** What became of a mail for each of its recipients, gathered in one pass over its copies. */
import type { HeldRecipient, OutgoingMail, ProtectedMail, ReturnedRecipient } from '#domain/mail/stages.ts';

export interface Fate {
  readonly held: HeldRecipient | undefined;
  readonly returned: ReturnedRecipient | undefined;
  /** The copies that were planned for this recipient, in their order. */
  readonly copies: readonly OutgoingMail[];
}

export function fatesIn(
  mail: Pick<ProtectedMail, 'outgoing' | 'held' | 'returned'>,
): (address: string) => Fate {
  const held = Map.groupBy(mail.held, ({ recipient }) => recipient.address);
  const returned = Map.groupBy(mail.returned, ({ recipient }) => recipient.address);
  const copies = new Map<string, OutgoingMail[]>();
  for (const copy of mail.outgoing)
    for (const address of new Set(copy.plannedFor))
      copies.set(address, [...(copies.get(address) ?? []), copy]);
  return (address) => ({
    held: held.get(address)?.[0],
    returned: returned.get(address)?.[0],
    copies: copies.get(address) ?? [],
  });
}
