/** A public root store in memory: an event log, and the read models that follow it. */
import type { NewEvent, StoredEvent } from '#consensus/event-log.ts';
import { encodeEvent } from '#domain/kernel/decider.ts';
import {
  type PublicRootsCommand,
  publicRootsDecider,
  ROOT_STREAMS,
  type RootList,
} from '#domain/pki/certificates/public-roots.ts';
import { readRoots } from '#node/admin/features/pki/public-roots/root-lists.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { ReadModels } from '#projections/read-models.ts';
import { NOW, type TestCertificate } from '../formats/crypto/x509/build-certificate.ts';
import { ccadbReport } from './root-lists.ts';

export function toRootList(...roots: (TestCertificate & { readonly distrustAfter?: number })[]): RootList {
  const report = ccadbReport(...roots.map(({ certificate }) => ({ certificate: certificate.der })));
  return {
    origin: { kind: 'file', name: 'roots.csv', asOf: NOW },
    roots: readRoots(Buffer.from(report)).map((root, index) => ({
      ...root,
      distrustAfter: roots[index]?.distrustAfter ?? null,
    })),
  };
}

export function rootStore() {
  const models = new ReadModels();
  const events: StoredEvent[] = [];
  function append(event: Omit<NewEvent, 'id'>): void {
    const stored = {
      ...event,
      position: BigInt(events.length + 1),
      version: events.filter(({ stream }) => stream === event.stream).length + 1,
    } as StoredEvent;
    events.push(stored);
    models.apply(stored);
  }
  const ledger = {
    readStream: async (name: string) => events.filter(({ stream }) => stream === name),
    async append(batch: readonly NewEvent[]) {
      for (const event of batch) append(event);
      return { position: BigInt(events.length) };
    },
  } as unknown as Pick<LedgerPort, 'append' | 'readStream'>;
  /** Returns the refusal, or the number of events. */
  function run(command: PublicRootsCommand): string | number {
    const decision = publicRootsDecider.decide(command, models.publicRoots.store);
    if ('refusal' in decision) return decision.refusal;
    const meta = { stream: ROOT_STREAMS.smime, atMs: command.at, actor: 'operator/anna', reason: '' };
    for (const event of decision.events) append({ ...meta, ...encodeEvent(publicRootsDecider, event) });
    return decision.events.length;
  }
  return { models, events, ledger, run };
}
