/** Links to the page of an address or a domain. Every role may open them, and unknown names have a page too. */
import { linkOptions } from '@tanstack/react-router';
import type { ReactNode } from 'react';
import { TextLink } from './links.tsx';

/** The page redirects to `/external-users` if the address is not internal. */
export const addressLink = (address: string) => linkOptions({ to: '/people/$address', params: { address } });

export const domainLink = (domain: string) => linkOptions({ to: '/domains/$domain', params: { domain } });

/** Anything that is not an address, such as a null sender, is shown as text. */
export function AddressLink({ address, children = address }: { address: string; children?: ReactNode }) {
  if (!/^.+@[^@*]+$/.test(address) || address.startsWith('*@')) return children;
  return (
    <TextLink {...addressLink(address)} inherit>
      {children}
    </TextLink>
  );
}

/** Anything that is not a domain name, such as a pattern, is shown as text. */
export function DomainLink({ domain, children = domain }: { domain: string; children?: ReactNode }) {
  if (!/^[^\s@*.][^\s@*]*\.[^\s@*]+$/.test(domain)) return children;
  return (
    <TextLink {...domainLink(domain)} inherit>
      {children}
    </TextLink>
  );
}
