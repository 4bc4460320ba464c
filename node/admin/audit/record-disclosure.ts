/**
 * Records that a secret was displayed, traces were searched or data was exported.
 *
 * Disclosures are allowed even while the log is read-only, since that is when an auditor needs an export or an operator
 * needs a join token. The record is then kept on disk and appended, with its original time, once the log is writable.
 *
 * It is also kept on disk while the log's format predates these records, because merely viewing something must not
 * prevent a downgrade. For the same reason, a search is recorded as an export until the log's format has an event for it.
 */
import { createHash } from 'node:crypto';
import { z } from 'zod';
import {
  type DescribedDisclosure,
  type Disclosure,
  disclosureDecider,
  disclosureStream,
} from '#domain/admin/audit/disclosure.ts';
import { foldStream } from '#domain/kernel/decider.ts';
import { findLogFormat, LOG_FORMAT_STREAM, logFormatDecider } from '#domain/kernel/log-format.ts';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { type AddressReplacer, mapStrings, replaceAddresses } from '#domain/users/erasure/mentions.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import {
  appendWithRetry,
  type CommandMeta,
  isLogUnavailable,
  toNewEvent,
} from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import {
  commandMetaSchema,
  leavePendingEvent,
  PendingEvents,
  type PendingKind,
  typedSchema,
} from '#node/storage/pending/pending-events.ts';

const TIMEOUT_MS = 3000; // A user is waiting, and a leader election takes longer.
const DEDUPLICATION_WINDOW_MS = HOUR_MS;
const RECENT_SEARCHES_MAX = 10_000;

export interface DisclosurePorts {
  readonly ledger: Pick<LedgerPort, 'append' | 'status' | 'readStream'>;
  readonly layout: Layout;
}

interface PendingDisclosure {
  /** A search has the type DataExported here, since the log's format may have no event for it. */
  readonly disclosure: Disclosure;
  readonly isSearch?: boolean | undefined;
  readonly meta: CommandMeta;
}

const DISCLOSURES: PendingKind<PendingDisclosure> = {
  name: 'disclosure',
  owner: 'web',
  schema: z.object({
    disclosure: typedSchema<Disclosure>(),
    isSearch: z.boolean().optional(),
    meta: commandMetaSchema,
  }),
  key: ({ meta }) => meta.requestId,
};

/** Idempotent per request. */
function append({ ledger }: DisclosurePorts, disclosure: Disclosure, meta: CommandMeta): Promise<void> {
  const event = toNewEvent(disclosureDecider, disclosureStream(disclosure.what), disclosure, meta, 0);
  return appendWithRetry(ledger, [event], 'any');
}

/** Returns false if the record was not appended, or if the outcome is unknown. */
async function tryAppend(ports: DisclosurePorts, pending: PendingDisclosure): Promise<boolean> {
  try {
    if (!(await ports.ledger.status()).writable) return false;
    const logFormat = foldStream(logFormatDecider, await ports.ledger.readStream(LOG_FORMAT_STREAM));
    const isSupported = (kind: Disclosure['type']): boolean =>
      logFormat >= (findLogFormat({ kind, schema: 1 }) ?? 1);
    const type =
      pending.isSearch && isSupported('TracesSearched') ? 'TracesSearched' : pending.disclosure.type;
    if (!isSupported(type)) return false;
    await append(ports, { ...pending.disclosure, type }, pending.meta);
    return true;
  } catch (error) {
    if (isLogUnavailable(error)) return false;
    throw error;
  }
}

/** Rejects if neither the log nor the disk accepts the record; the caller must then disclose nothing. */
export async function recordDisclosure(
  ports: DisclosurePorts,
  details: Omit<Disclosure, 'at'>,
  meta: CommandMeta,
): Promise<void> {
  const isSearch = details.type === 'TracesSearched';
  const type = isSearch ? 'DataExported' : details.type;
  const pending = { disclosure: { ...details, type, at: meta.atMs }, isSearch, meta };
  if (await withTimeout(tryAppend(ports, pending), TIMEOUT_MS)) return;
  leavePendingEvent(ports.layout, DISCLOSURES, pending);
}

/**
 * Records a search once an hour, however often its caller pages or refreshes it. Erased addresses are replaced, so that
 * verifying an erasure does not undo it.
 */
export function createDisclosureRecorder(ports: DisclosurePorts, pseudonymize: AddressReplacer) {
  const recent = new Map<string, { readonly atMs: number; readonly recorded: Promise<void> }>();
  return ({ dedupeKey, isNew, ...details }: DescribedDisclosure, meta: CommandMeta): Promise<void> => {
    const record = (): Promise<void> =>
      recordDisclosure(
        ports,
        { ...details, about: replaceAddresses(details.about, pseudonymize) },
        { ...meta, reason: replaceAddresses(meta.reason, pseudonymize) },
      );
    if (dedupeKey === undefined) return record();
    const key = createHash('sha256').update(`${meta.actor} ${details.what} ${dedupeKey}`).digest('base64');
    const previous = recent.get(key);
    if (previous && !isNew && Math.abs(meta.atMs - previous.atMs) < DEDUPLICATION_WINDOW_MS)
      return previous.recorded;
    const recorded = record();
    recorded.catch(() => recent.delete(key));
    recent.delete(key);
    recent.set(key, { atMs: meta.atMs, recorded });
    if (recent.size > RECENT_SEARCHES_MAX) recent.delete(recent.keys().next().value!);
    return recorded;
  };
}

/** Appends the pending records if the log is writable. */
export async function flushPendingDisclosures(
  ports: DisclosurePorts,
  pseudonymize: AddressReplacer = () => null,
): Promise<void> {
  await new PendingEvents(ports.layout, DISCLOSURES).flush((pending) => {
    const redacted = mapStrings(pending, (text) => replaceAddresses(text, pseudonymize));
    return tryAppend(ports, redacted);
  });
}
