/** Records the statements that a lookup found, as far as they change anything. */
import {
  discoveredDomainDecider,
  discoveredDomainStream,
  statementEventType,
} from '#domain/pki/discovery/discovered-domain.ts';
import { type CommandMeta, execute, metaForStep } from '#node/storage/ledger/execute.ts';
import type { ModelsFeed } from '#node/storage/ledger/models-feed.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { DomainLookup } from './look-up-domain.ts';

export interface RecordPorts {
  readonly models: ReadModels;
  readonly feed: Pick<ModelsFeed, 'waitForPosition'>;
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append' | 'head'>;
}

/** Resolves when the read models show the result. */
export async function recordLookup(
  { models, feed, ledger }: RecordPorts,
  domain: string,
  { dnssec, https }: DomainLookup,
  meta: CommandMeta,
): Promise<void> {
  // DNSSEC comes first, so that it decides which signing key is pinned if the two disagree.
  for (const result of [dnssec, https]) {
    if (result.kind !== 'found') continue;
    const { statement } = result;
    if (!statementEventType(statement, models.discoveredDomains.getState(domain))) continue;
    const command = { type: 'ObserveStatement', statement, at: meta.atMs } as const;
    const stream = discoveredDomainStream(domain);
    await execute(ledger, discoveredDomainDecider, stream, command, metaForStep(meta, statement.via));
    await feed.waitForPosition((await ledger.head()).position);
  }
}
