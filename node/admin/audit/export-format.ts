/**
 * The log export format: self-describing JSON lines that people can read and any program can verify. It is specified in
 * docs/reference/audit-export.md. A `generation` is the life of one etcd cluster; it increases when a lost majority is
 * recovered.
 *
 *   {"format":"sealgate-log-export","version":1,"clusterId":…,"keys":{node: raw Ed25519 base64url}}
 *   {"event":{…}}                             one per line, in order
 *   {"checkpoint":{…}}                        follows the event that it covers
 *   {"end":{…}}                               the head, signed by the ledger for this export
 *
 * Version 2 differs only in the field `redactedBy` of redacted events, and is written only if the log has any.
 * Version 3 adds the signed field `missing` to the end, and is written only if the export lacks something.
 *
 * Each line has one canonical form (fixed field order, no white space) and must round-trip to the same bytes, so that
 * no change can hide in the notation. A payload is written as text if it is valid UTF-8, and as base64url otherwise.
 */
import { z } from 'zod';
import type { StoredEvent } from '#consensus/event-log.ts';
import type { HeadPurpose, SignedHead } from '#consensus/signed-head.ts';
import { parseJsonOrNull } from '#domain/kernel/parse-json.ts';

const FORMAT_NAME = 'sealgate-log-export';

const positionSchema = z.string().regex(/^\d{1,20}$/);
const hexSchema = z.string().regex(/^[0-9a-f]{64}$/);
const base64urlSchema = z.string().regex(/^[A-Za-z0-9_-]*$/);
/** A lone surrogate would be hashed as U+FFFD, giving one event two representations. */
const wellFormedString = z.string().refine((text) => text.isWellFormed());
const countSchema = z.number().int().nonnegative();

const headerSchema = z.strictObject({
  format: z.literal(FORMAT_NAME),
  version: z.literal([1, 2, 3]),
  clusterId: wellFormedString,
  keys: z.record(z.string(), base64urlSchema),
});

const eventSchema = z.strictObject({
  position: positionSchema,
  generation: countSchema,
  stream: wellFormedString,
  streamVersion: countSchema,
  kind: wellFormedString,
  schema: countSchema,
  atMs: countSchema,
  actor: wellFormedString,
  reason: wellFormedString,
  id: wellFormedString,
  node: wellFormedString,
  payload: z.union([z.string(), z.strictObject({ base64url: base64urlSchema })]),
  prev: hexSchema,
  hash: hexSchema,
  signature: base64urlSchema,
  redactedBy: positionSchema.optional(),
});

const headSchema = z.strictObject({
  clusterId: wellFormedString,
  generation: countSchema,
  position: positionSchema,
  hash: hexSchema,
  atMs: countSchema,
  node: wellFormedString,
  signature: base64urlSchema,
});

/** Something that has happened, or may have, and that the export does not contain. */
export type MissingEvents =
  /** Changes made on other gateways since this time. */
  | { readonly kind: 'no-majority'; readonly sinceMs: number }
  /** Events that the majority has, and this gateway has not received. */
  | { readonly kind: 'behind'; readonly count: number }
  /** Whatever waits to be recorded on a gateway that has not responded. */
  | { readonly kind: 'absent-gateway'; readonly node: string }
  /** The offline changes and pending records of a gateway that has responded. */
  | { readonly kind: 'other-gateway'; readonly node: string; readonly count: number }
  | { readonly kind: 'offline-changes'; readonly count: number }
  | { readonly kind: 'pending-records'; readonly count: number }
  | { readonly kind: 'diverged-events'; readonly node: string; readonly count: number };

const missingSchema: z.ZodType<MissingEvents[]> = z
  .array(
    z.discriminatedUnion('kind', [
      z.strictObject({ kind: z.literal('no-majority'), sinceMs: countSchema }),
      z.strictObject({ kind: z.literal('behind'), count: countSchema }),
      z.strictObject({ kind: z.literal('absent-gateway'), node: wellFormedString }),
      z.strictObject({ kind: z.literal('other-gateway'), node: wellFormedString, count: countSchema }),
      z.strictObject({ kind: z.literal('offline-changes'), count: countSchema }),
      z.strictObject({ kind: z.literal('pending-records'), count: countSchema }),
      z.strictObject({ kind: z.literal('diverged-events'), node: wellFormedString, count: countSchema }),
    ]),
  )
  .min(1);

/** The statement that the ledger signs with the end. Parsing puts the fields in their canonical order. */
export const formatStatement = (missing: readonly MissingEvents[]): string | undefined =>
  missing.length === 0 ? undefined : JSON.stringify(missingSchema.parse(missing));

export const parseStatement = ({ statement }: SignedHead): MissingEvents[] =>
  statement === undefined ? [] : missingSchema.parse(JSON.parse(statement));

const endSchema = headSchema.extend({ missing: missingSchema.optional() });

const lineSchema = z.union([
  z.strictObject({ event: eventSchema }),
  z.strictObject({ checkpoint: headSchema }),
  z.strictObject({ end: endSchema }),
]);

export type ExportHeader = z.infer<typeof headerSchema>;

export type ExportLine =
  | { readonly kind: 'event'; readonly event: StoredEvent }
  | { readonly kind: 'checkpoint' | 'end'; readonly head: SignedHead };

export function formatHeaderLine(
  clusterId: string,
  keys: Readonly<Record<string, string>>,
  version: ExportHeader['version'] = 1,
): string {
  return `${JSON.stringify({ format: FORMAT_NAME, version, clusterId, keys })}\n`;
}

export function formatEventLine(event: StoredEvent): string {
  const text = Buffer.from(event.payload).toString('utf8');
  const isText = Buffer.from(text, 'utf8').equals(event.payload);
  return `${JSON.stringify({
    event: {
      position: String(event.position),
      generation: event.generation,
      stream: event.stream,
      streamVersion: event.version,
      kind: event.kind,
      schema: event.schema,
      atMs: event.atMs,
      actor: event.actor,
      reason: event.reason,
      id: event.id,
      node: event.node,
      payload: isText ? text : { base64url: toBase64Url(event.payload) },
      prev: toHex(event.prev),
      hash: toHex(event.hash),
      signature: toBase64Url(event.signature),
      redactedBy: event.redacted?.toString(),
    },
  })}\n`;
}

export function formatHeadLine(kind: 'checkpoint' | 'end', head: SignedHead): string {
  const { clusterId, generation, atMs, node } = head;
  const fields = {
    clusterId,
    generation,
    position: String(head.position),
    hash: toHex(head.hash),
    atMs,
    node,
    signature: toBase64Url(head.signature),
    ...(head.statement !== undefined && { missing: parseStatement(head) }),
  };
  return `${JSON.stringify({ [kind]: fields })}\n`;
}

/** `line` includes its line feed. Throws an Error that describes the problem. */
export function parseHeader(line: Buffer): ExportHeader {
  const header = headerSchema.safeParse(parseJsonOrNull(line.toString('utf8')));
  if (!header.success) throw new Error('is not the header of an exported log');
  const canonical = formatHeaderLine(header.data.clusterId, header.data.keys, header.data.version);
  if (!Buffer.from(canonical).equals(line)) throw new Error('is not in the canonical export format');
  return header.data;
}

export function parseLine(line: Buffer): ExportLine {
  const parsed = lineSchema.safeParse(parseJsonOrNull(line.toString('utf8')));
  if (!parsed.success) throw new Error('is not a line of an exported log');
  const result = toExportLine(parsed.data);
  const canonical =
    result.kind === 'event' ? formatEventLine(result.event) : formatHeadLine(result.kind, result.head);
  if (!Buffer.from(canonical).equals(line)) throw new Error('is not in the canonical export format');
  return result;
}

function toExportLine(parsed: z.infer<typeof lineSchema>): ExportLine {
  if ('checkpoint' in parsed)
    return { kind: 'checkpoint', head: toSignedHead('checkpoint', parsed.checkpoint) };
  if ('end' in parsed) return { kind: 'end', head: toSignedHead('export', parsed.end) };
  const { streamVersion, payload, redactedBy, ...fields } = parsed.event;
  const event: StoredEvent = {
    ...fields,
    position: BigInt(fields.position),
    version: streamVersion,
    payload: typeof payload === 'string' ? Buffer.from(payload) : Buffer.from(payload.base64url, 'base64url'),
    prev: Buffer.from(fields.prev, 'hex'),
    hash: Buffer.from(fields.hash, 'hex'),
    signature: Buffer.from(fields.signature, 'base64url'),
    ...(redactedBy !== undefined && { redacted: BigInt(redactedBy) }),
  };
  return { kind: 'event', event };
}

function toSignedHead(
  purpose: HeadPurpose,
  { missing = [], ...parsed }: z.infer<typeof endSchema>,
): SignedHead {
  const statement = formatStatement(missing);
  return {
    ...parsed,
    ...(statement !== undefined && { statement }),
    purpose,
    position: BigInt(parsed.position),
    hash: Buffer.from(parsed.hash, 'hex'),
    signature: Buffer.from(parsed.signature, 'base64url'),
  };
}

const toBase64Url = (value: Uint8Array): string => Buffer.from(value).toString('base64url');
const toHex = (value: Uint8Array): string => Buffer.from(value).toString('hex');
