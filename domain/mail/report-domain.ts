/**
 * The domain that mails of the gateway to one of our people come from.
 *
 * The gateway's own name is the one that the first organisation, or the data centre, has given it. People of another
 * organisation get these mails from their own mail domain.
 */
import { FIRST_ORGANISATION } from '#domain/users/organisation.ts';

/** `organisation`: of the address; null or absent: it is a stranger's, or there is one organisation only. */
export function reportDomain(to: string, hostname: string, organisation: string | null | undefined): string {
  const isFirst = (organisation ?? FIRST_ORGANISATION) === FIRST_ORGANISATION;
  return isFirst ? hostname : domainOf(to);
}

const domainOf = (address: string): string => address.slice(address.lastIndexOf('@') + 1).toLowerCase();

/** By the mail domains of all organisations; empty or absent where there is one only. */
export const ownerOf = (address: string, owners: Readonly<Record<string, string>> = {}): string | null =>
  owners[domainOf(address)] ?? null;
