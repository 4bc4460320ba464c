/**
 * This process's index of the log: the events about CAs, and the position of each certificate.
 *
 * The mail pipeline's read models would keep every external certificate in memory for perhaps one query a day. Here a
 * certificate is read from the log on demand.
 */

import { parseCanonicalJson } from '#domain/kernel/canonical-json.ts';
import type { CertificateDetails } from '#domain/pki/certificates/certificate.ts';
import type { RecordedEvent } from '#projections/recorded-event.ts';
import { KnownCas } from './known-cas.ts';
import { type SavedSerialIndex, SerialIndex } from './serial-index.ts';

export interface SavedLogIndex {
  readonly position: bigint;
  readonly events: readonly RecordedEvent[];
  readonly certificates: SavedSerialIndex;
}

export class LogIndex {
  readonly knownCas = new KnownCas();
  readonly certificates = new SerialIndex();
  position = 0n;
  /** Kept as raw events, so that every later version can read the snapshot. */
  #events: RecordedEvent[] = [];

  /** Returns true if the event changed the known CAs. */
  apply(event: RecordedEvent): boolean {
    this.position = event.position;
    if (event.kind === 'CertificateImported' || event.kind === 'CertificateIssued') {
      const { serial } = parseCanonicalJson(event.payload) as CertificateDetails;
      this.certificates.add(serial, event.position);
    }
    if (!this.knownCas.apply(event)) return false;
    const { position, stream, version, kind, schema, atMs, actor, reason } = event;
    // Each CRL supersedes the previous one.
    const isRetained = (earlier: RecordedEvent): boolean =>
      earlier.kind !== 'CrlIssued' || earlier.stream !== stream;
    if (kind === 'CrlIssued') this.#events = this.#events.filter(isRetained);
    // Copy the payload, which is a view that would keep the whole batch in memory.
    const payload = Uint8Array.from(event.payload);
    this.#events.push({ position, stream, version, kind, schema, atMs, actor, reason, payload });
    return true;
  }

  save(): SavedLogIndex {
    return { position: this.position, events: this.#events, certificates: this.certificates.save() };
  }

  restore({ position, events, certificates }: SavedLogIndex): void {
    for (const event of events) this.knownCas.apply(event);
    this.#events = [...events];
    this.certificates.restore(certificates);
    this.position = position;
  }
}
