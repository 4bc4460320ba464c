/**
 * Where a gateway keeps its copies of other gateways' history (docs/development/adr/0037-history-replication-and-retention.md).
 *
 * A history is named after its origin: the node id under which its data folder first became a cluster member, or
 * the restore with which it began (own-history.ts).
 */
import { readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { Layout } from '#node/platform/config/layout.ts';

export const ORIGIN_PATTERN = /^[a-z0-9-]{1,80}$/;

type HistoryFiles = Pick<Layout, 'decisions' | 'seenCas' | 'inactiveCertificates'>;

/** The files of a copy, in the same formats as a gateway's own. */
export const copyLayout = (
  { historyCopies }: Pick<Layout, 'historyCopies'>,
  origin: string,
): HistoryFiles => ({
  decisions: join(historyCopies, origin, 'decisions'),
  seenCas: join(historyCopies, origin, 'authorities.json'),
  inactiveCertificates: join(historyCopies, origin, 'inactive-certificates.json'),
});

/** The origins that have an entry in this folder. Empty if it does not exist. */
export function listOrigins(folder: string, suffix = ''): string[] {
  try {
    return readdirSync(folder)
      .map((name) => basename(name, suffix))
      .filter((name) => ORIGIN_PATTERN.test(name));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw error;
  }
}

export const listCopyLayouts = (layout: Pick<Layout, 'historyCopies'>): HistoryFiles[] =>
  listOrigins(layout.historyCopies).map((origin) => copyLayout(layout, origin));

/** This gateway's own decision records, followed by each copy. */
export const listDecisionFolders = (layout: Pick<Layout, 'decisions' | 'historyCopies'>): string[] =>
  [layout, ...listCopyLayouts(layout)].map(({ decisions }) => decisions);
