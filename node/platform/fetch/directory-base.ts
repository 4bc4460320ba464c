/** Determines a directory's search base, from the settings or from its root DSE (RFC 4512 §5.1). */
import type { DirectorySearch, FetchFailure, FetchPort } from './port.ts';

type Server = Omit<DirectorySearch, 'base' | 'scope' | 'filter' | 'attributes'>;

/** If `configured` is empty, the base is read from the root DSE. */
export async function resolveSearchBase(
  configured: string,
  server: Server,
  fetch: Pick<FetchPort, 'searchDirectory'>,
): Promise<string | FetchFailure> {
  if (configured !== '' || isGlobalCatalogue(server.server)) return configured;
  const root = await fetch.searchDirectory({
    ...server,
    base: '',
    scope: 'base',
    filter: '(objectClass=*)',
    attributes: ['namingContexts', 'defaultNamingContext'],
  });
  if (root.kind !== 'ok') return root;
  const { defaultnamingcontext = [], namingcontexts = [] } = root.entries[0]?.attributes ?? {};
  const [first] = [...defaultnamingcontext, ...namingcontexts];
  if (first) return Buffer.from(first).toString('utf8');
  return { kind: 'refused', detail: 'it does not say where its entries are: set the base' };
}

/** The domain part of a base DN, or the DN itself if it has none. Groups are often outside the users' subtree. */
export const extractDomainDn = (base: string): string => /(?:^|,)\s*(DC=.*)$/i.exec(base)?.[1] ?? base;

/** Active Directory's global catalogue covers all domains of a forest, so its base is the root. */
const isGlobalCatalogue = (server: string): boolean => /:326[89]$/.test(server);
