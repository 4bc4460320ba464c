/** The inactive certificates in this gateway's copies of other gateways' history. `web` writes and prunes the files. */
import { addressKey } from '#domain/formats/address/address.ts';
import {
  type InactiveCertificate,
  readInactiveCertificates,
} from '#node/pki/validation/inactive-certificates.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { fileTag } from '#node/platform/files/file-tag.ts';
import { listCopyLayouts } from '#node/storage/history/copy-layout.ts';

const identify = ({ address, sha256, lastAtMs }: InactiveCertificate): string =>
  `${address} ${sha256} ${lastAtMs}`;

export class CopiedCertificates {
  readonly #layout: Pick<Layout, 'historyCopies'>;
  #tags = '';
  #entries: readonly InactiveCertificate[] = [];
  #byAddress = new Map<string, InactiveCertificate[]>();

  constructor(layout: Pick<Layout, 'historyCopies'>) {
    this.#layout = layout;
  }

  /** Rereads the files if one has changed. An unchanged entry stays the same object. */
  refresh(): void {
    const copies = listCopyLayouts(this.#layout);
    const tags = copies.map(({ inactiveCertificates }) => fileTag(inactiveCertificates)).join();
    if (tags === this.#tags) return;
    this.#tags = tags;
    const known = new Map(this.#entries.map((entry) => [identify(entry), entry]));
    this.#entries = copies
      .flatMap(readInactiveCertificates)
      .map((entry) => known.get(identify(entry)) ?? entry);
    this.#byAddress = Map.groupBy(this.#entries, ({ address }) => addressKey(address));
  }

  all(): readonly InactiveCertificate[] {
    return this.#entries;
  }

  findByAddress(address: string): readonly InactiveCertificate[] {
    return this.#byAddress.get(addressKey(address)) ?? [];
  }
}
