/**
 * `diverged/<id>.json` holds the events of a divergence until an operator dismisses them, with the wrapped keys that open
 * their secrets. `ledger` creates the file from the log that was set aside. `web` reads it, removes erased addresses from
 * it, and deletes it.
 */
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import type { StoredEvent } from '#consensus/event-log.ts';
import { parseCanonicalJson } from '#domain/kernel/canonical-json.ts';
import type { Pseudonym } from '#domain/users/erasure/pseudonym.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { syncFolder } from '#node/platform/files/atomic/sync-folder.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';

export const DATA_KEY_PREFIX = 'data-key/';

export interface DivergedEvent extends Omit<StoredEvent, 'redacted'> {
  /** The addresses of the key or certificate that its stream is about, which later events of that stream do not repeat. */
  readonly owners: readonly string[];
  /** It concerns an address that has been erased since, and has lost its contents. */
  readonly isErased: boolean;
}

export interface DivergedEvents {
  /** The last position that both logs have in common. */
  readonly base: bigint;
  readonly events: readonly DivergedEvent[];
  /** The erasures among the events. */
  readonly erasures: readonly Pseudonym[];
  /** The old vault, in base64url, without the data keys that the events do not need. */
  readonly vault: Readonly<Record<string, string>>;
  /** The `before-join-…` directory that has the node key of that time; null if the gateway has kept its key. */
  readonly formerDirectory: string | null;
}

const position = z.string().transform(BigInt);
const bytes = z.string().transform((text) => Buffer.from(text, 'base64url'));

/** This is a storage format. */
const fileSchema = z.object({
  format: z.literal(1),
  base: position,
  events: z.array(
    z.object({
      id: z.string(),
      stream: z.string(),
      kind: z.string(),
      schema: z.number(),
      atMs: z.number(),
      actor: z.string(),
      reason: z.string(),
      payload: z.string().transform((text) => Buffer.from(text)),
      position,
      generation: z.number(),
      version: z.number(),
      node: z.string(),
      prev: bytes,
      hash: bytes,
      signature: bytes,
      owners: z.array(z.string()),
      isErased: z.boolean(),
    }),
  ),
  erasures: z.array(z.object({ pseudonym: z.string(), salt: z.string(), digests: z.array(z.string()) })),
  vault: z.record(z.string(), z.string()),
  formerDirectory: z.string().nullable(),
});

type Folder = Pick<Layout, 'diverged'>;

const filePath = ({ diverged }: Folder, id: string): string => join(diverged, `${id}.json`);

export const hasDivergedEvents = (layout: Folder, id: string): boolean => existsSync(filePath(layout, id));

/** Returns null if this gateway does not have them. Throws if the file is damaged. */
export function readDivergedEvents(layout: Folder, id: string): DivergedEvents | null {
  const text = readTextIfExists(filePath(layout, id));
  return text === null ? null : fileSchema.parse(JSON.parse(text));
}

export function writeDivergedEvents(layout: Folder, id: string, diverged: DivergedEvents): void {
  const encode = (value: Uint8Array): string => Buffer.from(value).toString('base64url');
  const events = diverged.events.map((event) => ({
    ...event,
    payload: Buffer.from(event.payload).toString(),
    position: String(event.position),
    redacted: undefined, // A position in the old log.
    prev: encode(event.prev),
    hash: encode(event.hash),
    signature: encode(event.signature),
  }));
  writeDurable(
    filePath(layout, id),
    JSON.stringify({ ...diverged, format: 1, base: String(diverged.base), events }),
  );
}

export function deleteDivergedEvents(layout: Folder, id: string): void {
  rmSync(filePath(layout, id), { force: true });
  syncFolder(layout.diverged);
}

/** The vault names of the data keys that seal the private keys and passwords in these events. */
export function listDataKeyNames(events: readonly DivergedEvent[]): Set<string> {
  const fields = events.flatMap(({ payload }) =>
    Object.values(parseCanonicalJson(payload) as Record<string, { subject?: unknown } | null>),
  );
  const subjects = fields.map((field) => field?.subject).filter((subject) => typeof subject === 'string');
  return new Set(subjects.map((subject) => DATA_KEY_PREFIX + subject));
}
