/** What Active Directory and Exchange say of an entry with a mail address: not all are people. Pure. */
import type { DirectoryEntry } from '#node/platform/fetch/port.ts';

/** `shared`: a mailbox of several people; its account is always disabled, and mail is sent from it. */
export type AccountKind = 'person' | 'shared' | 'room' | 'machine';

export const KIND_ATTRIBUTES = ['sAMAccountName', 'msExchRecipientTypeDetails'];

/** `msExchRecipientTypeDetails`, in the company's own Exchange and in Exchange Online. */
const MAILBOXES: Readonly<Record<string, AccountKind>> = {
  ...{ 4: 'shared', 34359738368: 'shared' },
  ...{ 16: 'room', 8589934592: 'room', 32: 'room', 17179869184: 'room' }, // Rooms, and things that are booked.
  // Of Exchange itself: attendant, databases, approvals, searches, and one for each server to watch over it.
  ...{ 8192: 'machine', 16384: 'machine', 8388608: 'machine', 536870912: 'machine', 549755813888: 'machine' },
};

export function accountKind({ attributes }: DirectoryEntry): AccountKind {
  const text = (name: string): string => Buffer.from(attributes[name]?.[0] ?? []).toString('utf8');
  // Computers, and accounts of services whose password Windows changes.
  if (text('samaccountname').endsWith('$')) return 'machine';
  return MAILBOXES[text('msexchrecipienttypedetails')] ?? 'person';
}
