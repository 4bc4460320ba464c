/** Replicates the pending CAs, and the signers' certificates that wait for them. Each is a bounded file that is copied whole. */

import { statSync } from 'node:fs';
import { z } from 'zod';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import {
  formatInactiveCertificates,
  inactiveCertificateSchema,
  isObsolete,
  readInactiveCertificates,
} from '#node/pki/validation/inactive-certificates.ts';
import {
  formatSeenCas,
  pruneSeenCa,
  readSeenCas,
  seenCaSchema,
} from '#node/pki/validation/untrusted-authorities.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { fileTag } from '#node/platform/files/file-tag.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { copyLayout, listOrigins } from '#node/storage/history/copy-layout.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { HistoryPart } from './history-part.ts';

/** Outsiders can keep changing these files, so a large one is offered less often. */
const OFFERED_BYTES_PER_MS = 200;
const THROTTLED_BYTES_MIN = 1024 * 1024;

/** Like `fileTag`, but after each change it stays the same for a time that grows with the file. */
export function watchListFile(path: string): () => string {
  let tag = '';
  let frozenUntilMs = 0;
  return () => {
    if (performance.now() < frozenUntilMs || fileTag(path) === tag) return tag;
    tag = fileTag(path);
    const size = statSync(path, { throwIfNoEntry: false })?.size ?? 0;
    frozenUntilMs = size < THROTTLED_BYTES_MIN ? 0 : performance.now() + size / OFFERED_BYTES_PER_MS;
    return tag;
  };
}

type ListName = 'seenCas' | 'inactiveCertificates';

interface ListFormat<Entry> {
  readonly name: ListName;
  readonly schema: z.ZodType<Entry>;
  read(path: string): Entry[];
  format(entries: readonly Entry[]): string;
  /** Returns the same entry, the entry without its erased addresses, or null if it is no longer needed. */
  prune(entry: Entry): Entry | null;
}

export interface ListPart extends HistoryPart {
  /** Applies erasures and expiry to the copies. Cheap unless the event log has grown. */
  pruneCopies(): void;
}

interface PendingCaPorts {
  readonly layout: Layout;
  readonly models: ReadModels;
  readonly nowMs: () => number;
  readonly ownTags: Readonly<Record<ListName, () => string>>;
}

export function createPendingCaParts(ports: PendingCaPorts): { cas: ListPart; signers: ListPart } {
  const { models, nowMs } = ports;
  return {
    cas: createListPart(ports, {
      name: 'seenCas',
      schema: seenCaSchema,
      read: (seenCas) => readSeenCas({ seenCas }),
      format: formatSeenCas,
      prune: (entry) =>
        pruneSeenCa(entry, (address, atMs) => models.erasures.containsErasedAddress(address, atMs), nowMs()),
    }),
    signers: createListPart(ports, {
      name: 'inactiveCertificates',
      schema: inactiveCertificateSchema,
      read: (inactiveCertificates) => readInactiveCertificates({ inactiveCertificates }),
      format: formatInactiveCertificates,
      // Drops a certificate that is already in the event log, so that it is not activated again if an operator deletes it.
      prune: (entry) =>
        isObsolete(entry, models.erasures, nowMs()) || models.certificates.get(entry.sha256) !== null
          ? null
          : entry,
    }),
  };
}

function createListPart<Entry>(
  { layout, models, nowMs, ownTags }: PendingCaPorts,
  { name, schema, read, format, prune }: ListFormat<Entry>,
): ListPart {
  const responseSchema = z.object({ tag: z.string(), entries: z.array(schema).nullable() });
  const copyPath = (origin: string): string => copyLayout(layout, origin)[name];
  const copies = new Map<string, readonly Entry[]>();
  let prunedAt = '';

  const pruneAll = (entries: readonly Entry[]): Entry[] =>
    entries.map(prune).filter((entry) => entry !== null);

  function writeCopy(origin: string, entries: readonly Entry[]): void {
    writeDurable(copyPath(origin), format(entries));
    copies.set(origin, entries);
  }

  return {
    async respond(origin, knownTag) {
      const path = origin === null ? layout[name] : copyPath(origin);
      const tag = origin === null ? ownTags[name]() : fileTag(path);
      return { tag, entries: tag === knownTag ? null : read(path) };
    },
    async pull(transfer) {
      const { tag, entries } = await transfer.request(transfer.cursor, responseSchema);
      if (entries) await transfer.store(() => writeCopy(transfer.origin, pruneAll(entries)));
      transfer.saveCursor(tag);
    },
    pruneCopies() {
      const moment = `${models.position} ${Math.floor(nowMs() / HOUR_MS)}`;
      if (moment === prunedAt) return;
      for (const origin of listOrigins(layout.historyCopies)) {
        const entries = copies.get(origin) ?? read(copyPath(origin));
        copies.set(origin, entries);
        const remaining = pruneAll(entries);
        if (entries.some((entry, index) => entry !== remaining[index])) writeCopy(origin, remaining);
      }
      prunedAt = moment;
    },
  };
}
