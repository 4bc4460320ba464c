/**
 * What this process keeps of the log: the events about authorities, and where each certificate is.
 *
 * The read models of the mail line would hold the certificates of all partners in memory, for a question a day. Here one is
 * read from the log when somebody asks about it.
 */

import { parseCanonicalJson } from '#domain/kernel/canonical-json.ts';
import type { CertificateFacts } from '#domain/pki/certificates/certificate.ts';
import type { RecordedEvent } from '#projections/recorded-event.ts';
import { KnownAuthorities } from './known-authorities.ts';
import { type SavedSerialIndex, SerialIndex } from './serial-index.ts';

export interface SavedKnowledge {
  readonly position: bigint;
  readonly events: readonly RecordedEvent[];
  readonly certificates: SavedSerialIndex;
}

export class LogKnowledge {
  readonly authorities = new KnownAuthorities();
  readonly certificates = new SerialIndex();
  position = 0n;
  /** Raw, so that what is written down is read by every later version. */
  #events: RecordedEvent[] = [];

  /** True when it changed what is known of authorities. */
  apply(event: RecordedEvent): boolean {
    this.position = event.position;
    if (event.kind === 'CertificateImported' || event.kind === 'CertificateIssued') {
      const { serial } = parseCanonicalJson(event.payload) as CertificateFacts;
      this.certificates.add(serial, event.position);
    }
    if (!this.authorities.apply(event)) return false;
    const { position, stream, version, kind, schema, atMs, actor, reason } = event;
    // Each list holds all of the one before it.
    const stays = (before: RecordedEvent): boolean => before.kind !== 'CrlIssued' || before.stream !== stream;
    if (kind === 'CrlIssued') this.#events = this.#events.filter(stays);
    // A copy: the octets of a whole batch stand behind those of one event.
    const payload = Uint8Array.from(event.payload);
    this.#events.push({ position, stream, version, kind, schema, atMs, actor, reason, payload });
    return true;
  }

  save(): SavedKnowledge {
    return { position: this.position, events: this.#events, certificates: this.certificates.save() };
  }

  restore({ position, events, certificates }: SavedKnowledge): void {
    for (const event of events) this.authorities.apply(event);
    this.#events = [...events];
    this.certificates.restore(certificates);
    this.position = position;
  }
}
