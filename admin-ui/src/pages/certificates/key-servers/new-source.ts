/** What a source begins with, by its kind. Pure. */
import type { KeySource } from '../../../api/types.ts';

export const SOURCE_KINDS = ['wkd', 'ldap', 'dane', 'vks', 'hkp'] as const;

export function newSource(kind: KeySource['kind'], name: string): KeySource {
  const common = { name, addresses: [], vouches: false };
  switch (kind) {
    // The partner's own domain says whose key it is: nobody knows better.
    case 'wkd':
      return { kind, ...common, vouches: true };
    case 'dane':
      return { kind, ...common, vouches: true };
    case 'vks':
      return { kind, ...common, server: 'https://keys.openpgp.org', authority: null };
    case 'hkp':
      return { kind, ...common, server: 'hkps://', authority: null };
    case 'ldap':
      return {
        kind,
        ...common,
        server: 'ldap://',
        startTls: false,
        authority: null,
        base: '',
        filter: '',
        user: null,
      };
  }
}
