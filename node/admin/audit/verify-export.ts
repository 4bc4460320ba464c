/**
 * Verifies an exported log using only the file: every hash, link, signature, redaction, checkpoint and timestamp, and
 * that it ends where the ledger said it does. Reports the first invalid position.
 *
 * Anyone with a gateway's signing key can forge a different history. An auditor who has the public keys from another
 * source passes them as `publicKeys`. Otherwise the report lists the keys for manual comparison.
 */
import type { KeyObject } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { encodeCanonical, NO_HASH, sha256Digest } from '#consensus/event-codec.ts';
import type { Position, StoredEvent } from '#consensus/event-log.ts';
import { isRedaction } from '#consensus/redaction.ts';
import { RedactionCheck, type RedactionProblem } from '#consensus/redaction-check.ts';
import { type SignedHead, verifySignedHead } from '#consensus/signed-head.ts';
import { ed25519PublicKey, type KeyRing, verifySignature } from '#consensus/signing.ts';
import {
  type ExportHeader,
  type MissingEvents,
  parseHeader,
  parseLine,
  parseStatement,
} from './export-format.ts';
import { keyFingerprint } from './signing-keys.ts';
import { type TimeStampOptions, type TimeStampReport, TimeStampVerifier } from './time-stamp-verifier.ts';

const LINE_BYTES_MAX = 16 * 1024 * 1024; // A 1 MiB payload grows at most sixfold in JSON.
const ED25519_BYTES = 32;
const LINE_FEED = 0x0a;

/** JSON-serialisable: positions are decimal strings. */
export interface AuditReport {
  readonly ok: boolean;
  readonly clusterId: string;
  /** Each node with the hex SHA-256 of its raw public key, for comparison with what the gateway shows. */
  readonly keys: readonly { readonly node: string; readonly fingerprint: string }[];
  /** The number of events and checkpoints that were verified. */
  readonly events: string;
  readonly checkpoints: number;
  readonly stamps: TimeStampReport;
  /** The events whose content is proved only as of an erasure, and the time of the last one. */
  readonly redacted: { readonly events: number; readonly lastAtMs: number | null };
  /** When the ledger signed the end of this file, or null if the signed end is missing. */
  readonly exportedAtMs: number | null;
  /** What the export lacks, according to its signed end. It can be valid without being complete. */
  readonly missing: readonly MissingEvents[];
  /** The first verification error, or null if the export is valid. Position 0 is the header. */
  readonly firstWrong: {
    readonly position: string;
    readonly line: number;
    readonly problem: string;
  } | null;
}

export interface VerifyOptions extends TimeStampOptions {
  /** Raw Ed25519 public keys in base64url by node id, obtained from another source. */
  readonly publicKeys?: Readonly<Record<string, string>>;
  /** Called for each event that is valid so far; a later line may still fail. */
  onEvent?(event: StoredEvent): void;
}

/** Rejects only when the file cannot be read. */
export async function verifyExport(path: string, options: VerifyOptions = {}): Promise<AuditReport> {
  const verifier = new ExportVerifier(options);
  for await (const line of readLines(path)) {
    await verifier.addLine(line);
    if (verifier.failure) break;
  }
  return verifier.report();
}

/** A problem with an event or head. Without a position, it refers to the next expected event. */
class VerificationError extends Error {
  readonly position: Position | undefined;
  constructor(problem: string, position?: Position) {
    super(problem);
    this.position = position;
  }
}

function assertRedactions(violation: RedactionProblem | null): void {
  if (violation) throw new VerificationError(violation.problem, violation.position);
}

class ExportVerifier {
  failure: AuditReport['firstWrong'] = null;
  readonly #options: VerifyOptions;
  readonly #stamps: TimeStampVerifier;
  #header: ExportHeader | null = null;
  #keys: KeyRing = () => null;
  #lineNumber = 0;
  #position: Position = 0n;
  /** Increases when a cluster recovers from a lost majority, and never decreases. */
  #generation = 1;
  #hash: Uint8Array = NO_HASH;
  #checkpoints = 0;
  #end: SignedHead | null = null;
  readonly #redactions = new RedactionCheck('whole-log');
  readonly #redacted = { events: 0, lastAtMs: null as number | null };

  constructor(options: VerifyOptions) {
    this.#options = options;
    this.#stamps = new TimeStampVerifier(options);
  }

  async addLine(line: Buffer): Promise<void> {
    this.#lineNumber += 1;
    try {
      if (this.#lineNumber === 1) this.#verifyHeader(parseHeader(line));
      else await this.#verifyLine(line);
    } catch (error) {
      if (error instanceof VerificationError) this.#fail(error.message, error.position);
      else this.#fail(`the line ${(error as Error).message}`);
    }
  }

  report(): AuditReport {
    if (!this.failure && !this.#end) this.#fail('the file ends without the signed end: its tail is missing');
    const keys = Object.entries(this.#header?.keys ?? {}).map(([node, raw]) => ({
      node,
      fingerprint: keyFingerprint(raw),
    }));
    return {
      ok: this.failure === null,
      clusterId: this.#header?.clusterId ?? '',
      keys,
      events: String(this.#position),
      checkpoints: this.#checkpoints,
      stamps: this.#stamps.report(),
      redacted: this.#redacted,
      exportedAtMs: this.#end?.atMs ?? null,
      missing: this.#end ? parseStatement(this.#end) : [],
      firstWrong: this.failure,
    };
  }

  /** By default the problem is at the next expected position, or in the header. */
  #fail(problem: string, position: Position = this.#header ? this.#position + 1n : 0n): void {
    this.failure = { position: String(position), line: this.#lineNumber, problem };
  }

  #verifyHeader(header: ExportHeader): void {
    const keysByNode = new Map<string, KeyObject>();
    for (const [node, raw] of Object.entries(header.keys)) {
      const expected = this.#options.publicKeys?.[node];
      if (this.#options.publicKeys && expected !== raw) throw new Error(`holds a different key for ${node}`);
      const bytes = Buffer.from(raw, 'base64url');
      if (bytes.length !== ED25519_BYTES || bytes.toString('base64url') !== raw) {
        throw new Error(`holds no Ed25519 key for ${node}`);
      }
      keysByNode.set(node, ed25519PublicKey(bytes));
    }
    this.#keys = (node) => keysByNode.get(node) ?? null;
    this.#header = header;
  }

  async #verifyLine(bytes: Buffer): Promise<void> {
    if (this.#end) throw new VerificationError('there is data after the signed end', this.#position);
    const line = parseLine(bytes);
    if (line.kind === 'event') await this.#verifyEvent(line.event);
    else this.#verifyHead(line.kind, line.head);
  }

  async #verifyEvent(event: StoredEvent): Promise<void> {
    const expected = this.#position + 1n;
    if (event.position !== expected) {
      throw new VerificationError(`event ${expected} is missing; found event ${event.position} instead`);
    }
    if (Buffer.compare(event.prev, this.#hash) !== 0)
      throw new VerificationError('does not follow the event before it');
    if (event.redacted !== undefined && this.#header?.version === 1)
      throw new VerificationError('is marked as redacted, which version 1 does not allow');
    if (
      event.redacted === undefined &&
      Buffer.compare(sha256Digest(encodeCanonical(event)), event.hash) !== 0
    ) {
      throw new VerificationError('does not match its hash');
    }
    if (event.generation < this.#generation) throw new VerificationError('is from an older generation');
    if (!(await verifySignature(event, this.#keys)))
      throw new VerificationError(`is not signed by ${event.node}`);
    assertRedactions(this.#redactions.check(event));
    if (event.redacted !== undefined) this.#redacted.events += 1;
    if (isRedaction(event)) this.#redacted.lastAtMs = event.atMs;
    const problem = this.#stamps.verifyEvent(event, this.#header?.clusterId ?? '');
    if (problem !== null) throw new VerificationError(problem);
    this.#options.onEvent?.(event);
    this.#position = expected;
    this.#generation = event.generation;
    this.#hash = event.hash;
  }

  #verifyHead(kind: 'checkpoint' | 'end', head: SignedHead): void {
    const label = kind === 'end' ? 'the signed end' : 'a checkpoint';
    const currentPosition = this.#position;
    // A head beyond the current position refers to events that are not in the file.
    if (head.position > currentPosition)
      throw new VerificationError(
        `events ${currentPosition + 1n} to ${head.position} are missing before ${label}`,
      );
    const matches =
      head.position === currentPosition &&
      head.generation === this.#generation &&
      head.clusterId === this.#header?.clusterId &&
      Buffer.compare(head.hash, this.#hash) === 0;
    if (!matches) throw new VerificationError(`${label} does not belong to this log`, currentPosition);
    if (!verifySignedHead(head, this.#keys))
      throw new VerificationError(`${label} is not signed by ${head.node}`, currentPosition);
    if (kind === 'end') {
      if ((head.statement !== undefined) !== (this.#header?.version === 3))
        throw new VerificationError(`${label} does not match the version in the header`, currentPosition);
      assertRedactions(this.#redactions.findUnconfirmed());
      this.#end = head;
    } else {
      this.#checkpoints += 1;
    }
  }
}

/** Yields lines including their line feed, which the last line may lack. */
async function* readLines(path: string): AsyncGenerator<Buffer> {
  let parts: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of createReadStream(path) as AsyncIterable<Buffer>) {
    let offset = 0;
    for (let end = chunk.indexOf(LINE_FEED, offset); end >= 0; end = chunk.indexOf(LINE_FEED, offset)) {
      yield Buffer.concat([...parts, chunk.subarray(offset, end + 1)]);
      parts = [];
      bytes = 0;
      offset = end + 1;
    }
    const rest = chunk.subarray(offset);
    bytes += rest.length;
    if (rest.length > 0 && bytes <= LINE_BYTES_MAX) parts.push(rest); // A longer line is truncated, and so fails verification.
  }
  if (parts.length > 0) yield Buffer.concat(parts);
}
