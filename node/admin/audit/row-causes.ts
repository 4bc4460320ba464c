/**
 * Finds the events that changed a row of the gateway's state: who, when and why.
 *
 * Sections that grow with the organisation have one stream per row, and a row gets that stream's events. The other
 * sections are small. They are recomputed after each event, so a row gets exactly the events that changed it.
 */
import { addressKey } from '#domain/formats/address/address.ts';
import {
  diffSection,
  type RowDifference,
  STATE_SECTIONS,
  type StateSection,
  sectionRows,
} from '#projections/gateway-state.ts';
import type { LogFold } from './log-fold.ts';

/** An event without its payload. */
export interface ChangeRow {
  readonly position: string;
  readonly atMs: number;
  readonly kind: string;
  readonly actor: string;
  readonly reason: string;
}

const beforeSlash = (id: string): string => id.slice(0, id.indexOf('/'));
const afterSlash = (id: string): string => id.slice(id.indexOf('/') + 1);

/** For each large section, its stream kind and a function that maps a row's id to the stream's name. */
const LARGE_SECTIONS: Partial<
  Record<StateSection, readonly [kind: string, toStreamName?: (id: string) => string]>
> = {
  mailDomains: ['mail-domain'],
  people: ['person'],
  directory: ['people-list', beforeSlash],
  clientCertificates: ['client-certificates', beforeSlash],
  deputies: ['deputy'],
  certificates: ['certificate', afterSlash],
  partnerKeys: ['openpgp', afterSlash],
  partners: ['partner'],
  reach: ['reach'],
  keys: ['key'],
  authorities: ['authority'],
  anchors: ['anchor'],
  externalRevocations: ['external-revocation', afterSlash],
  externalRequests: ['external-request'],
  devices: ['device'],
  tokens: ['api-token'],
  approvals: ['approval'],
  erasures: ['erasure'],
  pdfPairs: ['pdf-pair'],
  pdfInvitations: ['pdf-invitation'],
  uploadLinks: ['upload-link'],
  pdfSignIns: ['pdf-access'],
  webmailAccounts: ['webmail-account'],
};
/** High-volume streams that affect no section. Recomputing after their events would only waste time. */
const HIGH_VOLUME_KINDS = [
  'mail',
  'operator-session',
  'provider-grant',
  'api-request',
  'disclosure',
  'webmail-letter',
  'webmail-news',
  'first-notice',
  'sender-answers',
  'pdf-address',
  'pdf-replies',
  'pdf-session',
  'key-export',
];
const LARGE_KINDS = new Set([...Object.values(LARGE_SECTIONS).map(([kind]) => kind), ...HIGH_VOLUME_KINDS]);
const SMALL_SECTIONS = STATE_SECTIONS.filter((section) => !LARGE_SECTIONS[section]);

/** Create it at the earlier moment, then pass each later event to `record`. */
export class RowCauses {
  /** Every event, by stream, in the order in which the streams were first touched. */
  readonly streams = new Map<string, ChangeRow[]>();
  readonly #eventsByRow = new Map<string, ChangeRow[]>();
  readonly #fold: LogFold;
  readonly #rows;

  constructor(fold: LogFold) {
    this.#fold = fold;
    this.#rows = new Map(SMALL_SECTIONS.map((section) => [section, sectionRows(section, fold)]));
  }

  record(stream: string, event: ChangeRow): void {
    addToIndex(this.streams, stream, event);
    if (LARGE_KINDS.has(beforeSlash(stream))) return;
    for (const [section, before] of this.#rows) {
      const after = sectionRows(section, this.#fold);
      for (const { id } of diffSection(section, before, after))
        addToIndex(this.#eventsByRow, `${section} ${id}`, event);
      this.#rows.set(section, after);
    }
  }

  /** The events that caused a difference, oldest first. */
  findCauses({ section, id }: RowDifference): readonly ChangeRow[] {
    const largeSection = LARGE_SECTIONS[section];
    if (!largeSection) return this.#eventsByRow.get(`${section} ${id}`) ?? [];
    const [kind, toStreamName = String] = largeSection;
    const stream = `${kind}/${toStreamName(id)}`;
    return this.streams.get(stream) ?? this.streams.get(addressKey(stream)) ?? [];
  }
}

function addToIndex(index: Map<string, ChangeRow[]>, key: string, event: ChangeRow): void {
  const events = index.get(key);
  if (events) events.push(event);
  else index.set(key, [event]);
}
