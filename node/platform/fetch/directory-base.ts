/** Where the entries of a directory are: as it was set, or as the directory says itself (RFC 4512 §5.1). */
import type { DirectorySearch, FetchFailure, FetchPort } from './port.ts';

type Server = Omit<DirectorySearch, 'base' | 'scope' | 'filter' | 'attributes'>;

/** `set`: empty where the directory is to say it. */
export async function baseOf(
  set: string,
  server: Server,
  fetch: Pick<FetchPort, 'searchDirectory'>,
): Promise<string | FetchFailure> {
  if (set !== '' || isCatalogue(server.server)) return set;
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

/** Groups are often beside the place that people are read from: the domain has both. The place itself where it names none. */
export const domainAbove = (base: string): string => /(?:^|,)\s*(DC=.*)$/i.exec(base)?.[1] ?? base;

/** The global catalogue of Active Directory has the entries of all domains of a forest: its root is above them. */
const isCatalogue = (server: string): boolean => /:326[89]$/.test(server);
